/**
 * Rules run again for the recipients that groups, forwardings, scripts and copies add. The message names the rules that
 * have acted (transit/delivery-trace.ts), and this file removes what they must not do a second time.
 */
import { sha256 } from '../../base/checksum.ts';
import { actionNamesOf } from './outcome.ts';
import type { TransportRule } from './rule.ts';

const MARK_BYTES = 3;

/** A copy is made once for the whole message. The other actions concern one version of it, so each has its own mark. */
export function actedMark({ secret }: TransportRule, kind: 'copy' | 'version'): string {
  return sha256(Buffer.from(`${kind} ${secret}`)).toString('base64url', 0, MARK_BYTES);
}

export interface OnwardStep {
  readonly acted: readonly string[];
  /** For a rule's copy: the domain that owns that rule. */
  readonly copiedBy: string | undefined;
  /** The recipient's domain, if the message now enters another customer. */
  readonly entered: string | undefined;
  /** An outside author's mail leaves again. A tag or a disclaimer would break its signature. */
  readonly staysSigned: boolean;
  readonly isSameCustomer: (domain: string, otherDomain: string) => boolean;
}

/** The matching rules, each with the actions that are still due. */
export function dueRules(matched: readonly TransportRule[], step: OnwardStep): readonly TransportRule[] {
  const due = matched.map((rule) => withDueActions(rule, step));
  const fields = new Set(
    step.copiedBy === undefined ? due.map(({ actions }) => actions.SetHeaderName?.toLowerCase()) : [],
  );
  // A rule that has set a field competes for it again, or a later rule would win just by coming a step later.
  const competing = due.map((rule, index) => {
    const SetHeaderName = matched[index]?.actions.SetHeaderName;
    const competes = SetHeaderName !== undefined && fields.has(SetHeaderName.toLowerCase());
    return competes ? { ...rule, actions: { ...rule.actions, SetHeaderName } } : rule;
  });
  return competing.filter((rule) => actionNamesOf(rule).some((name) => name !== 'stop'));
}

function withDueActions(rule: TransportRule, step: OnwardStep): TransportRule {
  const { acted, copiedBy, entered, staysSigned, isSameCustomer } = step;
  const { BlindCopyTo, Quarantine, PrependSubject, ApplyHtmlDisclaimerText, SetHeaderName, ...rest } = rule.actions;
  const isReceivers = entered !== undefined && rule.domain !== undefined && isSameCustomer(entered, rule.domain);
  const isFirst = !acted.includes(actedMark(rule, 'version'));
  // A copy stays the message as it arrived, until it enters another customer.
  const edits = isFirst && (copiedBy === undefined || isReceivers);
  const copies = copiedBy === undefined && !acted.includes(actedMark(rule, 'copy'));
  const actions = {
    ...rest,
    ...(copies && BlindCopyTo && { BlindCopyTo }),
    ...(isFirst && Quarantine && { Quarantine }),
    ...(edits && !staysSigned && PrependSubject !== undefined && { PrependSubject }),
    ...(edits && !staysSigned && ApplyHtmlDisclaimerText !== undefined && { ApplyHtmlDisclaimerText }),
    // Another customer's rule may have replaced the field since the receiver's rule set it.
    ...((edits || isReceivers) && SetHeaderName !== undefined && { SetHeaderName }),
  };
  return { ...rule, actions };
}
