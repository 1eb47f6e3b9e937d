/** Get-MonthlyReport: a calendar month of the whole cluster. */
import { z } from 'zod';
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { mustWriteLevel } from '../../cluster/register/format-level.ts';
import { declareCommand } from '../command.ts';
import { gatherReportFacts } from './gather.ts';
import { monthBefore, monthOf, spanOf } from './months.ts';
import { recordedSinceMs } from './records.ts';
import { reportLines } from './report-lines.ts';

const CANNOT = 'Cannot build the monthly report';

export const getMonthlyReport = declareCommand({
  name: 'Get-MonthlyReport',
  synopsis: "Shows a month's mail volume, spam, growth, failovers and drills.",
  description:
    'Returns one row for each line of the report. The section Missing names every period, host and storage group that could not be read. The largest and the inactive mailboxes are those of today. Set-AlertSettings decides who gets the report by mail.',
  parameters: () =>
    z.strictObject({
      Month: z
        .string()
        .regex(/^2\d{3}-(0[1-9]|1[0-2])$/, 'a month such as 2026-12 is expected')
        .describe('The calendar month in UTC, such as 2026-12. Default: the last one, or in a new cluster this one.')
        .optional(),
    }),
  positional: ['Month'],
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Month', type: 'text', description: 'The month, such as 2026-12.' },
    { name: 'Section', type: 'text', description: 'The part of the report.' },
    { name: 'Item', type: 'text', description: 'What the line is about.' },
    { name: 'Value', type: 'text', description: 'The figure or finding, as text.' },
    {
      name: 'Amount',
      type: 'number',
      description: 'A count, bytes or milliseconds; for growth and free space, the change.',
    },
    { name: 'IsComplete', type: 'boolean', description: 'False if something is missing from the figure.' },
  ],
  table: ['Month', 'Section', 'Item', 'Value'],
  examples: [
    { line: 'Get-MonthlyReport', what: 'Shows the last month.' },
    { line: 'Get-MonthlyReport 2026-11 -Format Csv', what: 'Prints an earlier one for a spreadsheet.' },
  ],
  handler: async (context, { Month: wanted }) => {
    const nowMs = Date.now();
    const current = monthOf(nowMs);
    if (wanted !== undefined && wanted > current)
      throw new Problem('ParameterInvalid', `${CANNOT}: ${wanted} has not begun. Give ${current} or an earlier month.`);
    mustWriteLevel(await context.register(), neededLevel.monthlyReport, CANNOT);
    const facts = await gatherReportFacts(context, nowMs);
    const month = wanted ?? (recordedSinceMs(facts.records) < spanOf(current).startMs ? monthBefore(nowMs) : current);
    const lines = reportLines(facts, month);
    if (lines.some(({ isComplete }) => !isComplete))
      context.reportProgress(`Warning: the report for ${month} is incomplete.`);
    return lines.map(({ section, item, value, amount, isComplete }) => {
      return { Month: month, Section: section, Item: item, Value: value, Amount: amount, IsComplete: isComplete };
    });
  },
});
