/** Set-AcceptedDomain: whether a domain is shared with another server. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { domainType, mustAllowType, setDomainType } from '../../mailflow/relay-domains.ts';
import { acceptedDomain, domainRefused, knownDomain } from '../accepted-domains.ts';

export const setAcceptedDomain = declareCommand({
  name: 'Set-AcceptedDomain',
  synopsis: 'Sets whether mail to unknown addresses in a domain is rejected or relayed.',
  description:
    "In an InternalRelay domain, mail to an unknown address is relayed through the domain's send connector, so users can be migrated one by one. In an Authoritative domain it is rejected. The hubs apply the change within seconds. InternalRelay needs format level 7.",
  parameters: () => z.strictObject({ Identity: acceptedDomain, DomainType: domainType }),
  aliases: { DomainName: 'Identity' },
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: domain, DomainType: type }) => `Make ${domain} ${type}` },
  examples: [
    {
      line: 'Set-AcceptedDomain example.org -DomainType InternalRelay',
      what: 'Shares the domain with the old server.',
    },
  ],
  handler: async (context, { Identity: wanted, DomainType: type }) => {
    const domain = knownDomain(context, wanted);
    if (domain === undefined) throw domainRefused(wanted, 'change', 'it is not accepted. Add-AcceptedDomain adds it');
    await mustAllowType(context, domain, type);
    await setDomainType(context, domain, type);
  },
});
