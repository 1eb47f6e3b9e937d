/** Remove-TransportRule: removes a transport rule. */
import { z } from 'zod';
import { declareCommand } from '../command.ts';
import { changeRule, ruleParameter } from './stored-rules.ts';

export const removeTransportRule = declareCommand({
  name: 'Remove-TransportRule',
  synopsis: 'Removes a transport rule.',
  description: 'The rule cannot be restored. Mail that it has quarantined stays in the quarantine.',
  parameters: () => z.strictObject({ Identity: ruleParameter }),
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: true, describe: ({ Identity }) => `Remove transport rule ${Identity}` },
  examples: [{ line: 'Remove-TransportRule Footer', what: 'Deletes the rule.' }],
  handler: (context, { Identity }, _catalog, role) =>
    changeRule(context, role, Identity, (rule, rules) => rules.filter((each) => each !== rule)),
});
