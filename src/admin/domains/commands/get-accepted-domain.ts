/** Get-AcceptedDomain: the domains for which mail is accepted. */

import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { domainColumns, domainRefused, domainRows, knownDomain } from '../accepted-domains.ts';
import { limitCells, limitColumns } from '../domain-limits.ts';
import { acceptedDomain } from '../domain-parameters.ts';

export const getAcceptedDomain = declareCommand({
  name: 'Get-AcceptedDomain',
  synopsis: 'Shows the accepted domains, with their limits and what they use.',
  description:
    'Shows the domains in which mailboxes can have addresses. Mail to any other domain is sent out or rejected.',
  parameters: () => z.strictObject({ Identity: acceptedDomain.optional() }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: [...domainColumns, ...limitColumns],
  table: [
    'DomainName',
    'DomainType',
    'Default',
    'Customer',
    'MailboxCount',
    'MaxMailboxes',
    'AssignedSpace',
    'MaxSpace',
  ],
  examples: [{ line: 'Get-AcceptedDomain', what: 'Lists them, the default one first.' }],
  handler: async (context, { Identity: wanted }) => {
    const known = wanted === undefined ? undefined : knownDomain(context, wanted);
    if (wanted !== undefined && known === undefined)
      throw domainRefused(wanted, 'show', 'it is not accepted. Add-AcceptedDomain adds it');
    const rows = (await domainRows(context)).filter((row) => known === undefined || row['DomainName'] === known);
    const limits = await limitCells(
      context,
      rows.map((row) => String(row['DomainName'])),
    );
    return rows.map((row, index) => ({ ...row, ...limits[index] }));
  },
});
