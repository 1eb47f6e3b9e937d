/** New-TransportRule: creates a rule for the mail of the organisation or of one domain. */
import { randomUUID } from 'node:crypto';
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { canonicalDomain } from '../../mail/address.ts';
import { declareCommand } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { knownDomain } from '../domains/accepted-domains.ts';
import { name } from '../parameters/schemas.ts';
import { ruleName, ruleParameters } from './rule-fields.ts';
import { ruleColumns, ruleRows, ruleTable, withParameters } from './rule-values.ts';
import { changeRules, withRule } from './stored-rules.ts';

export const newTransportRule = declareCommand({
  name: 'New-TransportRule',
  synopsis: 'Creates a rule that rejects, quarantines, copies or changes mail.',
  description:
    'The rule applies to each recipient for whom all its conditions hold and none of its exceptions. A condition with several values needs one of them. It also applies to the recipients that groups, forwardings and scripts add. Rules of the whole organisation need a Server Administrator.',
  parameters: () =>
    z.strictObject({
      Name: ruleName,
      Domain: name(
        'Limits the rule to mail from and to the users of this accepted domain. Default: the whole organisation, or the only domain of a domain administrator.',
      ).optional(),
      Enabled: z.boolean().describe('With false, the rule has no effect until Enable-TransportRule.').optional(),
      ...ruleParameters(),
    }),
  positional: ['Name'],
  permission: 'Recipient Administrator',
  confinedTo: 'domains',
  change: { asks: false, describe: ({ Name }) => `Create transport rule ${Name}` },
  columns: ruleColumns,
  table: ruleTable,
  examples: [
    {
      line: 'New-TransportRule Footer -SentToScope NotInOrganization -ApplyHtmlDisclaimerText "Example Ltd, London"',
      what: 'Adds a disclaimer to outgoing mail.',
    },
    {
      line: 'New-TransportRule Programs -AttachmentExtensionMatchesWords exe,js -RejectMessageReasonText "Programs are not accepted"',
      what: 'Rejects mail with these attachments.',
    },
  ],
  handler: async (context, given, _catalog, role) => {
    const domain = ownerOf(context, given.Domain);
    const empty = { secret: randomUUID(), name: given.Name, domain, isEnabled: given.Enabled ?? true };
    const rule = await withParameters(context, { ...empty, conditions: {}, exceptions: {}, actions: {} }, given);
    const all = await changeRules(context, role, domain, (rules) => withRule(rules, rule, given.Priority));
    return await ruleRows(context, [rule], all);
  },
});

function ownerOf(context: AdminContext, given: string | undefined): string | undefined {
  const { caller, acceptedDomains } = context;
  if (given === undefined && caller.domains === undefined) return undefined;
  const domain = given ?? (acceptedDomains.length === 1 ? acceptedDomains[0] : undefined);
  if (domain !== undefined && knownDomain(context, domain) !== undefined) return canonicalDomain(domain);
  const state = domain === undefined ? 'it needs a domain' : `${domain} is not an accepted domain`;
  throw new Problem(
    'ParameterInvalid',
    `Cannot create the rule: ${state}. Give -Domain one that Get-AcceptedDomain lists.`,
  );
}
