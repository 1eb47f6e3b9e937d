/** Get-TransportRule: lists transport rules. */

import { z } from 'zod';
import { declareCommand } from '../command.ts';
import { visibleRules } from '../policy-storage/read-rules.ts';
import { ruleColumns, ruleRows, ruleTable } from './rule-values.ts';
import { ruleParameter, selectRule } from './stored-rules.ts';

export const getTransportRule = declareCommand({
  name: 'Get-TransportRule',
  synopsis: 'Lists transport rules.',
  description:
    'Lists the rules of the organisation and then those of each domain, by priority. A domain administrator sees only the rules of their domains.',
  parameters: () => z.strictObject({ Identity: ruleParameter.optional() }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: ruleColumns,
  table: ruleTable,
  examples: [{ line: 'Get-TransportRule -Format List', what: 'Shows each rule with its conditions and actions.' }],
  handler: async (context, { Identity }) => {
    const all = await visibleRules(context);
    return await ruleRows(context, Identity === undefined ? all : [selectRule(all, Identity)], all);
  },
});
