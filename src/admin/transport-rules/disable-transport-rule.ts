/** Disable-TransportRule: disables a transport rule. */
import { z } from 'zod';
import { declareCommand } from '../command.ts';
import { changeRule, ruleParameter, withRule } from './stored-rules.ts';

export const disableTransportRule = declareCommand({
  name: 'Disable-TransportRule',
  synopsis: 'Disables a transport rule.',
  description: 'The rule keeps its settings and its priority, and Test-TransportRule can still try it.',
  parameters: () => z.strictObject({ Identity: ruleParameter }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Identity }) => `Disable transport rule ${Identity}` },
  examples: [{ line: 'Disable-TransportRule Footer', what: 'Suspends the rule.' }],
  handler: (context, { Identity }, _catalog, role) =>
    changeRule(context, role, Identity, (rule, rules) => withRule(rules, { ...rule, isEnabled: false })),
});
