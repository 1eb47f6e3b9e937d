/**
 * Searches the tracking log of one host. An index would cost every delivery, and searches are rare, so the files are
 * scanned. Parsing each line would take several seconds for a million: a regular expression on the raw bytes finds the
 * lines that may match, and only these are parsed and compared exactly.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { domainToASCII } from 'node:url';
import { eventWithin } from '../../admin/hosting/confined-tracking.ts';
import type { FoundEvents, LoggedEvent, TrackingQuery } from '../../admin/mailflow/tracking-methods.ts';
import { isMissing } from '../../base/problem.ts';
import { canonicalAddress, canonicalDomain } from '../../mail/address.ts';
import { domainsAt } from '../../mail/domains.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import { acceptedMsOf } from '../../mail/transit/tracking.ts';
import { trackingFiles, trackingLimits } from './tracking-files.ts';

/** The time stands behind `{"atMs":`. */
const TIME_AT = 8;

interface Condition {
  /** Matches at least every line whose event passes. */
  readonly pattern: string;
  readonly passes: (event: LoggedEvent) => boolean;
}

/** The newest `limit` events that match, newest first. */
export async function searchTracking(folder: string, query: TrackingQuery): Promise<FoundEvents> {
  const { startMs = 0, endMs = Number.POSITIVE_INFINITY, limit } = query;
  const conditions = conditionsWithin(query);
  let found: readonly LoggedEvent[] = [];
  for (const file of await trackingFiles(folder)) {
    const oldestMs = found[limit]?.atMs ?? startMs;
    if (file.lastMs < oldestMs || file.firstMs > endMs) continue;
    const events = eventsIn(textOf(join(folder, file.name)), conditions, oldestMs, endMs).take(limit + 1);
    found = [...found, ...events].sort((one, other) => other.atMs - one.atMs).slice(0, limit + 1);
  }
  let leftBytes = trackingLimits.answerBytes;
  const events = found.slice(0, limit).filter((event) => {
    leftBytes -= JSON.stringify(event).length;
    return leftBytes >= 0;
  });
  return { events, isCut: events.length < found.length };
}

/** A byte is a character. A file may have been pruned meanwhile. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch (error) {
    if (isMissing(error)) return '';
    throw error;
  }
}

/** Newest first. */
function* eventsIn(text: string, conditions: readonly Condition[], oldestMs: number, newestMs: number) {
  const [first, ...others] = conditions;
  const patterns = others.map(({ pattern }) => new RegExp(pattern));
  for (const start of linesWith(text, first?.pattern ?? '"atMs"').reverse()) {
    const atMs = Number.parseInt(text.slice(start + TIME_AT, start + 3 * TIME_AT), 10);
    if (atMs < oldestMs) return;
    const line = text.slice(start, text.indexOf('\n', start));
    if (atMs > newestMs || !patterns.every((each) => each.test(line))) continue;
    const event = parsed(line);
    if (event !== undefined && conditions.every(({ passes }) => passes(event))) yield event;
  }
}

/** Where they begin. A last line without its end is being written, or was cut off by a crash. */
function linesWith(text: string, source: string): number[] {
  const pattern = new RegExp(source, 'g');
  const starts: number[] = [];
  while (pattern.test(text)) {
    const end = text.indexOf('\n', pattern.lastIndex);
    if (end === -1) break;
    starts.push(text.lastIndexOf('\n', pattern.lastIndex - 1) + 1);
    pattern.lastIndex = end;
  }
  return starts;
}

/** Undefined: a loss of power has left something else there. */
function parsed(line: string): LoggedEvent | undefined {
  try {
    return JSON.parse(Buffer.from(line, 'latin1').toString()) as LoggedEvent;
  } catch {
    return undefined;
  }
}

/** Or a search for somebody else's address would tell that he had the same message. */
function conditionsWithin(query: TrackingQuery): readonly Condition[] {
  const { domains, addedMs, ids } = query;
  const conditions = conditionsOf(query);
  if (domains === undefined || ids !== undefined) return conditions;
  const { pattern } = withAddress(
    '',
    domains.map((domain) => `@${domain}`),
    () => [],
  );
  const passes = (event: LoggedEvent): boolean => {
    const seen = eventWithin(domainsAt(domains, addedMs, acceptedMsOf(event.id)), event);
    return seen !== undefined && conditions.every((condition) => condition.passes(seen));
  };
  return [...conditions.map((condition) => ({ ...condition, passes: () => true })), { pattern, passes }];
}

/** The most selective one first. */
function conditionsOf({ ids, messageId, subject, sender, recipients, kind }: TrackingQuery): readonly Condition[] {
  return [
    ids && withIds(ids),
    messageId === undefined ? undefined : withMessageId(messageId),
    subject === undefined ? undefined : withSubject(subject),
    sender === undefined ? undefined : withAddress('"sender":"[^"]*?', [sender], (event) => [event.sender]),
    recipients && withAddress('"recipients":\\[.*?', recipients, (event) => event.recipients),
    kind && { pattern: `"kind":"${kind}"`, passes: (event: LoggedEvent) => event.kind === kind },
  ].filter((condition) => condition !== undefined);
}

/** V8 joins the common beginnings of plain alternatives, so thousands cost little more than one. */
function withIds(ids: readonly string[]): Condition {
  const wanted = new Set(ids);
  const pattern = `"id":"(?:${ids.map((id) => RegExp.escape(id)).join('|')})"`;
  return { pattern, passes: ({ id }) => wanted.has(id) };
}

/** Or the id in the hub's reply, which is all that the sender's administrator knows. */
function withMessageId(given: string): Condition {
  const bare = (text = ''): string => text.replace(/^<|>$/g, '').toLowerCase();
  const wanted = bare(given);
  return {
    pattern: `(?:"messageId":"<?|"250 2\\.0\\.0 OK )${inAnyCase(wanted)}`,
    passes: ({ messageId, detail }) => bare(messageId) === wanted || detail === `250 2.0.0 OK ${wanted}`,
  };
}

function withSubject(given: string): Condition {
  const wanted = given.normalize();
  return {
    pattern: `"subject":"(?:[^"\\\\]|\\\\.)*?${inAnyCase(wanted)}`,
    passes: ({ subject }) => subject?.toLowerCase().includes(wanted.toLowerCase()) === true,
  };
}

/** Each is an address, `@domain`, or '' for the null sender. */
function withAddress(
  field: string,
  given: readonly string[],
  addressesOf: (event: LoggedEvent) => readonly string[],
): Condition {
  const keyOf = (text: string) =>
    text.startsWith('@') ? `@${canonicalDomain(text.slice(1))}` : canonicalAddress(text);
  const wanted = new Set(given.map(keyOf));
  const forms = [...wanted].flatMap((key) => [key, key.replace(/[^@]+$/, (domain) => domainToASCII(domain))]);
  const isWanted = (address: string): boolean =>
    wanted.has(canonicalAddress(address)) || wanted.has(keyOf(`@${domainOf(address)}`));
  return {
    pattern: `${field}(?:${[...new Set(forms)].map(inAnyCase).join('|')})"`,
    passes: (event) => addressesOf(event).some(isWanted),
  };
}

/** A pattern for the text as JSON has it in UTF-8. */
function inAnyCase(text: string): string {
  const bytesOf = (character: string): string =>
    Buffer.from(JSON.stringify(character).slice(1, -1)).toString('hex').replace(/../g, '\\x$&');
  return Array.from(text, (character) => {
    const forms = [...new Set([character, character.toLowerCase(), character.toUpperCase()])].map(bytesOf);
    return forms.every((form) => form.length === 4) ? `[${forms.join('')}]` : `(?:${forms.join('|')})`;
  }).join('');
}
