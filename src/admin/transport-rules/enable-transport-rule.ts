/** Enable-TransportRule: enables a transport rule. */
import { z } from 'zod';
import { declareCommand } from '../command.ts';
import { changeRule, ruleParameter, withRule } from './stored-rules.ts';

export const enableTransportRule = declareCommand({
  name: 'Enable-TransportRule',
  synopsis: 'Enables a transport rule.',
  description: 'The rule applies to mail that arrives after the command has returned.',
  parameters: () => z.strictObject({ Identity: ruleParameter }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Identity }) => `Enable transport rule ${Identity}` },
  examples: [{ line: 'Enable-TransportRule Footer', what: 'Applies the rule from now on.' }],
  handler: (context, { Identity }, _catalog, role) =>
    changeRule(context, role, Identity, (rule, rules) => withRule(rules, { ...rule, isEnabled: true })),
});
