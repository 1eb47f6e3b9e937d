/** Add-AcceptedDomain: starts accepting mail for a domain. */
import { z } from 'zod';
import { canonicalDomain } from '../../../mail/address.ts';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { domainType } from '../../mailflow/mailflow-parameters.ts';
import { setDomainType } from '../../mailflow/relay-domains.ts';
import { changeDomains, describedDomains, domainRefused } from '../accepted-domains.ts';
import { acceptedDomain } from '../domain-parameters.ts';

export const addAcceptedDomain = declareCommand({
  name: 'Add-AcceptedDomain',
  synopsis: 'Accepts mail for an additional domain.',
  description:
    "Mailboxes and groups can then have addresses in the domain, and its mail is accepted, without a restart. A host that is down applies the change when it returns. Exchange calls this New-AcceptedDomain. Afterwards, point the domain's MX records to your hubs.",
  parameters: () => z.strictObject({ DomainName: acceptedDomain, DomainType: domainType.optional() }),
  positional: ['DomainName'],
  aliases: { Name: 'DomainName', Identity: 'DomainName' },
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ DomainName: domain }) => `Accept mail for ${domain}` },
  examples: [{ line: 'Add-AcceptedDomain example.org', what: 'Accepts mail for this domain too.' }],
  handler: async (context, { DomainName: written, DomainType: type }) => {
    const domain = written.replace(/\.$/, '');
    const isKnown = context.acceptedDomains.some((each) => canonicalDomain(each) === canonicalDomain(domain));
    if (!isKnown && context.acceptedDomains.length >= adminLimits.acceptedDomains)
      throw domainRefused(domain, 'accept', `the limit of ${adminLimits.acceptedDomains} domains is reached`);
    // Do this even if this host already has the domain: an earlier command may have been interrupted.
    await changeDomains(context, await describedDomains(context), { what: 'add', domain });
    if (type !== undefined) await setDomainType(context, domain, type);
    if (isKnown) context.reportProgress(`Warning: ${domain} was already an accepted domain`);
  },
});
