/** Set-TransportRule: changes a transport rule. */
import { z } from 'zod';
import { declareCommand } from '../command.ts';
import { ruleName, ruleParameters } from './rule-fields.ts';
import { withParameters } from './rule-values.ts';
import { changeRule, ruleParameter, withRule } from './stored-rules.ts';

export const setTransportRule = declareCommand({
  name: 'Set-TransportRule',
  synopsis: 'Changes a transport rule.',
  description:
    'Omitted parameters stay as they are. The value none removes a condition, exception or action, as do Any for a scope and false for a yes-or-no action.',
  parameters: () => z.strictObject({ Identity: ruleParameter, Name: ruleName.optional(), ...ruleParameters() }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Identity }) => `Change transport rule ${Identity}` },
  examples: [{ line: 'Set-TransportRule Footer -Priority 0', what: 'Runs the rule before all others.' }],
  handler: (context, given, _catalog, role) =>
    changeRule(context, role, given.Identity, async (rule, rules) =>
      withRule(rules, await withParameters(context, { ...rule, name: given.Name ?? rule.name }, given), given.Priority),
    ),
});
