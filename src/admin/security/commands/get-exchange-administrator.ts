/** Get-ExchangeAdministrator: who may log in by name, and what he may do. */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { administratorColumns, administratorIdentity, administratorRow, findAdministrator } from '../administrators.ts';

export const getExchangeAdministrator = declareCommand({
  name: 'Get-ExchangeAdministrator',
  synopsis: 'Shows the administrators who log in by name.',
  description:
    'Shows those who log in to the console and over HTTP by a name and a password of their own. Whoever has the token of the cluster, or its certificate for administrators, needs no name and is not among them.',
  parameters: () => z.strictObject({ Identity: administratorIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: administratorColumns,
  table: ['Identity', 'Role', 'SecurityKeys'],
  examples: [{ line: 'Get-ExchangeAdministrator', what: 'Lists all.' }],
  handler: async (context, { Identity: wanted }) => {
    const document = await context.register();
    if (wanted !== undefined) {
      const { identity, record } = findAdministrator(document, wanted);
      return [administratorRow(identity, record)];
    }
    return Object.entries(document.administrators ?? {}).map(([identity, record]) =>
      administratorRow(identity, record),
    );
  },
});
