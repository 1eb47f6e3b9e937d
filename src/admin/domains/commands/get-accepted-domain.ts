/** Get-AcceptedDomain: whose mail is taken. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { acceptedDomain, domainColumns, domainRefused, domainRows, knownDomain } from '../accepted-domains.ts';

export const getAcceptedDomain = declareCommand({
  name: 'Get-AcceptedDomain',
  synopsis: 'Shows the accepted domains.',
  description:
    'Shows the domains in which mailboxes can have addresses. Mail to any other domain is sent out or rejected.',
  parameters: () => z.strictObject({ Identity: acceptedDomain.optional() }),
  permission: 'View-Only Administrator',
  columns: domainColumns,
  examples: [{ line: 'Get-AcceptedDomain', what: 'Lists them, the default one first.' }],
  handler: async (context, { Identity: wanted }) => {
    if (wanted === undefined) return domainRows(context);
    const known = knownDomain(context, wanted);
    if (known === undefined) throw domainRefused(wanted, 'show', 'it is not accepted. Add-AcceptedDomain adds it');
    return (await domainRows(context)).filter((row) => row['DomainName'] === known);
  },
});
