/** Get-FailoverTest: the reports that Test-Failover has left. */
import { z } from 'zod';
import { declareCommand, type Row } from '../../command.ts';
import { isoTime, sameName } from '../../objects.ts';
import { name } from '../../schemas.ts';
import { failoverTestColumns, failoverTestRow } from '../failover-tests.ts';

const nothingNoticed: Row = Object.fromEntries(failoverTestColumns.map((column) => [column.name, null]));

export const getFailoverTest = declareCommand({
  name: 'Get-FailoverTest',
  synopsis: 'Shows the reports of the last tests of a failover.',
  description:
    'Shows what people noticed in the last five tests (Test-Failover), the newest first, with a row for each event. The cluster keeps them, so every host shows them, and no copy needs to serve. A test that did not come to its end has a last row that says why.',
  parameters: () => z.strictObject({ Identity: name('The clustered mailbox server.').optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Time', type: 'time', description: 'When the test began.' },
    { name: 'Identity', type: 'text', description: 'The clustered mailbox server.' },
    ...failoverTestColumns,
    { name: 'Error', type: 'text', description: 'Why the test ended early; empty otherwise.' },
  ],
  table: ['Time', 'Event', 'From', 'To', 'LongestSendMs', 'LongestReadMs', 'Lost', 'Doubled', 'Error'],
  examples: [
    { line: 'Get-FailoverTest', what: 'Shows the last tests.' },
    { line: 'Get-FailoverTest -Format Json', what: 'Writes them for a program, or for your own files.' },
  ],
  handler: async (context, { Identity: identity }) => {
    const { failoverTests = [] } = await context.register();
    return failoverTests.toReversed().flatMap(({ server, atMs, events, failure }): Row[] => {
      if (identity !== undefined && sameName([server], identity) === undefined) return [];
      const test = { Time: isoTime(atMs), Identity: server };
      const rows = events.map((event) => ({ ...test, ...failoverTestRow(event), Error: null }));
      return failure === undefined ? rows : [...rows, { ...test, ...nothingNoticed, Error: failure }];
    });
  },
});
