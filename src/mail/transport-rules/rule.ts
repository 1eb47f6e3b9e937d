/**
 * A transport rule as it is stored. Conditions and actions have the names of Exchange's parameters. Mailboxes and
 * groups are references (transit/recipient-reference.ts), so a rule follows a rename and ignores an address's next
 * owner.
 */

import type { PolicyPart } from '../policy/policy-part.ts';

type List = readonly string[];

export const userScopes = ['InOrganization', 'NotInOrganization'] as const;
export type UserScope = (typeof userScopes)[number];

/** A condition holds if any of its values matches. */
export interface Conditions {
  readonly FromScope?: UserScope;
  readonly From?: List;
  readonly FromMemberOf?: List;
  readonly SenderDomainIs?: List;
  readonly SentToScope?: UserScope;
  readonly SentTo?: List;
  readonly SentToMemberOf?: List;
  readonly RecipientDomainIs?: List;
  readonly SubjectContainsWords?: List;
  readonly SubjectMatchesPatterns?: List;
  readonly HeaderContainsMessageHeader?: string;
  readonly HeaderContainsWords?: List;
  readonly HeaderMatchesMessageHeader?: string;
  readonly HeaderMatchesPatterns?: List;
  readonly AttachmentExtensionMatchesWords?: List;
  readonly AttachmentContentTypeIs?: List;
  /** In bytes. */
  readonly MessageSizeOver?: number;
}

export interface Actions {
  readonly RejectMessageReasonText?: string;
  readonly Quarantine?: boolean;
  readonly BlindCopyTo?: List;
  readonly PrependSubject?: string;
  readonly SetHeaderName?: string;
  readonly SetHeaderValue?: string;
  readonly ApplyHtmlDisclaimerText?: string;
  readonly ApplyHtmlDisclaimerLocation?: 'Append' | 'Prepend';
  readonly StopRuleProcessing?: boolean;
}

/** It applies to a recipient if all its conditions hold and none of its exceptions. */
export interface TransportRule {
  /** Random and never shown, so that a sender cannot forge the mark of a journal copy. */
  readonly secret: string;
  readonly name: string;
  /** Canonical. Absent for a rule of the organisation. */
  readonly domain?: string | undefined;
  readonly isEnabled: boolean;
  readonly conditions: Conditions;
  readonly exceptions: Conditions;
  readonly actions: Actions;
}

/** In the order of their priority. */
export const transportRules: PolicyPart<readonly TransportRule[]> = { name: 'transport-rules', empty: [] };

export function ruleIdentity({ name, domain }: Pick<TransportRule, 'name' | 'domain'>): string {
  return domain === undefined ? name : `${domain}\\${name}`;
}

export function trackingDetailOf(rule: TransportRule, effect: string): string {
  return `transport rule "${ruleIdentity(rule)}": ${effect}`;
}

/** The domain of the rule that a tracking event names. A name has no backslash or quote. */
export function ruleDomainIn(detail = ''): string | undefined {
  return /^transport rule "([^"\\]+)\\/.exec(detail)?.[1];
}
