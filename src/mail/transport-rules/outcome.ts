/** Combines the rules that apply to one recipient. A rejection overrides every other action. */
import { changesMessage } from './edits.ts';
import type { Party, RuledMessage } from './evaluation.ts';
import type { TransportRule } from './rule.ts';

export interface RuleOutcome {
  /** The rules that take effect. */
  readonly rules: readonly TransportRule[];
  /** The text of the SMTP reply. */
  readonly rejection?: string;
  readonly quarantinedBy?: TransportRule | undefined;
  readonly edits: readonly TransportRule[];
}

const ACTION_NAMES = [
  ['RejectMessageReasonText', 'reject'],
  ['Quarantine', 'quarantine'],
  ['BlindCopyTo', 'copy'],
  ['PrependSubject', 'subject tag'],
  ['SetHeaderName', 'header'],
  ['ApplyHtmlDisclaimerText', 'disclaimer'],
  ['StopRuleProcessing', 'stop'],
] as const;
const NOT_ALLOWED = 'A transport rule does not allow this message';

export function outcomeOf(
  rules: readonly TransportRule[],
  { domains }: Party,
  { isSameCustomer }: RuledMessage,
): RuleOutcome {
  const isForeign = ({ domain }: TransportRule): boolean =>
    domain !== undefined && domains.some((each) => !isSameCustomer(domain, each));
  // The recipient's administrator could read and release what the sender's administrator wants to hold.
  const holdsForOthers = (rule: TransportRule): boolean => rule.actions.Quarantine === true && isForeign(rule);
  const rejecting = rules.find((rule) => rule.actions.RejectMessageReasonText !== undefined || holdsForOthers(rule));
  if (rejecting !== undefined)
    return { rules: [rejecting], rejection: rejecting.actions.RejectMessageReasonText ?? NOT_ALLOWED, edits: [] };
  // The first edit wins and is shown first, and the receiver must have the last word over another customer.
  const edits = rules.filter(changesMessage).sort((one, other) => Number(isForeign(one)) - Number(isForeign(other)));
  return { rules, quarantinedBy: rules.find(({ actions }) => actions.Quarantine), edits };
}

/** For message tracking, which must not reveal a journal address to the recipient's administrator. */
export function actionNamesOf({ actions }: TransportRule): readonly string[] {
  return ACTION_NAMES.filter(([key]) => actions[key] !== undefined).map(([, name]) => name);
}
