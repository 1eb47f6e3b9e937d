/**
 * The hub's verdict in the format of the X-Spam-Status field, which mail programs understand:
 *
 *   Yes, dmarc=fail virus=Eicar score=10.3 required=6.0 tests=HFILTER_HOSTNAME_UNKNOWN:6.0,MISSING_MID:2.5
 */
import { MAX_SPAM_NAME_CHARACTERS, MAX_SPAM_TESTS } from '../limits.ts';

/** A check of the filter that has matched. */
export interface SpamTest {
  readonly name: string;
  readonly score: number;
}

export interface SpamJudgement {
  /** The filter's own decision. A virus makes the message spam in any case. */
  readonly isSpam: boolean;
  readonly score: number;
  /** The score from which mail is spam, if the filter reports it. */
  readonly required: number | undefined;
  readonly tests: readonly SpamTest[];
  readonly virus: string | undefined;
}

export interface SpamStatus {
  readonly score: number | undefined;
  /** Undefined unless the score has reached it. */
  readonly required: number | undefined;
  /** A rule of the filter has decided, and the score is below the threshold. */
  readonly isForced: boolean;
  readonly tests: readonly SpamTest[];
  readonly virus: string | undefined;
  readonly failsDmarc: boolean;
  /** A transport rule has asked for a quarantine that does not exist. */
  readonly isHeldByRule: boolean;
}

const YES = 'Yes,';
const TESTS = / tests=\S*/;

/**
 * A threshold that contradicts the verdict has not applied, and is left out. Clean mail lists no tests: users' rules
 * look for "yes" in this field, and would find it in BAYES_HAM.
 */
export function printSpamStatus({ isSpam, score, required, tests, virus }: SpamJudgement): string {
  const hasApplied = required !== undefined && score >= required === isSpam;
  // 5.96 must not be rounded up to a threshold of 6.0.
  const shown = hasApplied && !isSpam ? Math.min(score, required - 0.1) : score;
  const main = tests.filter((test) => isSpam && test.score >= 0.05).sort((one, other) => other.score - one.score);
  const listed = main.slice(0, MAX_SPAM_TESTS).map((test) => `${wordOf(test.name)}:${test.score.toFixed(1)}`);
  return [
    isSpam || virus !== undefined ? YES : 'No,',
    virus !== undefined && `virus=${wordOf(virus)}`,
    `score=${shown.toFixed(1)}`,
    hasApplied && (isSpam || virus === undefined) && `required=${required.toFixed(1)}`,
    isSpam && required !== undefined && !hasApplied && 'forced=true',
    listed.length > 0 && `tests=${listed.join()}`,
  ]
    .filter(Boolean)
    .join(' ');
}

/** A name cannot end its part of the status, or begin another. */
function wordOf(name: string): string {
  return name.slice(0, MAX_SPAM_NAME_CHARACTERS).replace(/[^\w./-]/g, '_') || '_';
}

export function saysSpam(status: string): boolean {
  return status.startsWith(YES);
}

/** Makes the message spam for a further cause, and keeps those that it has. */
export function withCause(status: string | undefined, cause: 'dmarc=fail' | `quarantine=${string}`): string {
  return `${YES} ${cause}${status !== undefined && saysSpam(status) ? status.slice(YES.length) : ''}`;
}

export function asAllowed(status: string): string {
  return `${status.replace(YES, 'No,').replace(TESTS, '')} (allowed sender)`;
}

/** Undefined unless it says spam. */
export function parseSpamStatus(status: string | undefined): SpamStatus | undefined {
  if (status === undefined || !saysSpam(status)) return undefined;
  const parts = new Map(status.split(' ').map((word) => word.split('=', 2) as [string, string]));
  const [score, required] = [Number(parts.get('score')), Number(parts.get('required'))];
  const tests = (parts.get('tests') ?? '').matchAll(/([^:,]+):([\d.]+)/g);
  return {
    score: Number.isFinite(score) ? score : undefined,
    // Up to version 0.5.0 this was the threshold for a rejection.
    required: score >= required ? required : undefined,
    isForced: parts.has('forced'),
    tests: Array.from(tests, ([, name = '', points]) => ({ name, score: Number(points) })),
    virus: parts.get('virus'),
    failsDmarc: parts.get('dmarc') === 'fail',
    isHeldByRule: parts.get('quarantine') === 'TransportRule',
  };
}
