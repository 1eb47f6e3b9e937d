/** Set-AcceptedDomain: whether a domain is shared with another server. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { domainType, mustAllowType, setDomainType } from '../../mailflow/relay-domains.ts';
import { acceptedDomain, domainRefused, knownDomain } from '../accepted-domains.ts';

export const setAcceptedDomain = declareCommand({
  name: 'Set-AcceptedDomain',
  synopsis: 'Says what becomes of mail to unknown addresses in a domain.',
  description:
    'In an InternalRelay domain, mail to an address that nobody has here goes on by the send connector for the domain, so people can move here one by one. In an Authoritative one it is refused. The hubs follow within seconds. InternalRelay needs format level 7.',
  parameters: () => z.strictObject({ Identity: acceptedDomain, DomainType: domainType }),
  aliases: { DomainName: 'Identity' },
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: domain, DomainType: type }) => `Make ${domain} ${type}` },
  examples: [
    { line: 'Set-AcceptedDomain example.org -DomainType InternalRelay', what: 'Shares it with the old server.' },
  ],
  handler: async (context, { Identity: wanted, DomainType: type }) => {
    const domain = knownDomain(context, wanted);
    if (domain === undefined) throw domainRefused(wanted, 'change', 'it is not accepted. Add-AcceptedDomain adds it');
    await mustAllowType(context, domain, type);
    await setDomainType(context, domain, type);
  },
});
