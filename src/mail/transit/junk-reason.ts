/**
 * Why a delivery has filed a message into Junk. Each mailbox's copy says so in a trace field, with codes for programs
 * and a text for people:
 *
 *   X-Junk-Reason: dmarc,filter; it has not passed the DMARC check, …
 */
import * as v from 'valibot';
import type { Checked } from '../../base/wire/method.ts';
import { signOf, spamSigns, wordsFor } from './spam-signs.ts';
import { parseSpamStatus, type SpamStatus } from './spam-status.ts';

const CAUSES = {
  virus: 'it has a virus',
  dmarc: 'it has not passed the DMARC check, so its sender may be forged',
  'transport-rule': 'a transport rule holds it, and there is no spam quarantine',
  'domain-block-list': "the sender is on the block list of the recipient's domain",
  'user-block-list': "the sender is on the user's block list",
  'organisation-rule': "the organisation's mail rules have filed it there",
  'user-rule': "the user's own mail rules have filed it there",
  filter: 'the spam filter takes it for spam',
};

export type JunkCause = keyof typeof CAUSES;
const junkCauses = Object.keys(CAUSES) as JunkCause[];

export const junkReasonSchema = v.object({
  causes: v.array(v.picklist(junkCauses)),
  virus: v.nullable(v.string()),
  score: v.nullable(v.number()),
  /** Null if it is unknown, or has not applied. */
  required: v.nullable(v.number()),
  /** A rule of the filter has made it spam below the threshold. */
  isForced: v.boolean(),
  /** The weightiest first, each with the filter's names for it. */
  signs: v.array(v.object({ sign: v.picklist(spamSigns), tests: v.array(v.string()) })),
});
export type JunkReason = Checked<typeof junkReasonSchema>;

/** The causes that the hub has found for all recipients. */
export function causesIn(spam: string | undefined): JunkCause[] {
  const status = parseSpamStatus(spam);
  if (status === undefined) return [];
  const { virus, failsDmarc, isHeldByRule, score, required } = status;
  const found = {
    virus: virus !== undefined,
    dmarc: failsDmarc,
    'transport-rule': isHeldByRule,
    filter: virus === undefined ? score !== undefined || !(failsDmarc || isHeldByRule) : required !== undefined,
  };
  return junkCauses.filter((cause) => found[cause as keyof typeof found]);
}

export function junkReasonOf(spam: string | undefined, causes = causesIn(spam)): JunkReason {
  const status = parseSpamStatus(spam);
  const filter: Partial<SpamStatus> = (causes.includes('filter') && status) || {};
  const { score = null, required = null, isForced = false, tests = [] } = filter;
  const bySign = Map.groupBy(
    tests.map(({ name }) => name),
    signOf,
  );
  const signs = Array.from(bySign, ([sign, names]) => ({ sign, tests: names }));
  return { causes, virus: status?.virus ?? null, score, required, isForced, signs };
}

/** For the header and for message tracking. */
export function explainJunk(reason: JunkReason): string {
  const textOf = (cause: JunkCause): string => {
    if (cause === 'virus' && reason.virus !== null) return `it has the virus ${reason.virus}`;
    return cause === 'filter' ? explainFilter(reason) : CAUSES[cause];
  };
  return reason.causes.map(textOf).join('; ');
}

function explainFilter({ score, required, isForced, signs }: JunkReason): string {
  const found = signs.map(({ sign, tests }) => `${wordsFor(sign)} (${tests.join(', ')})`);
  const details = found.length === 0 ? '' : `: ${found.join(', ')}`;
  if (score === null) return CAUSES.filter;
  if (isForced)
    return `a rule of the spam filter makes it spam, although it has only ${score.toFixed(1)} points${details}`;
  const threshold = required === null ? '' : `, and spam begins at ${required.toFixed(1)}`;
  return `the spam filter has given it ${score.toFixed(1)} points${threshold}${details}`;
}

export function printJunkField(reason: JunkReason): string {
  return `${reason.causes.join()}; ${explainJunk(reason)}`;
}

/** Codes of later versions are ignored. */
export function causesInField(value: string): JunkCause[] {
  const codes = value.trim().split(';', 1)[0]?.split(',') ?? [];
  return junkCauses.filter((cause) => codes.includes(cause));
}
