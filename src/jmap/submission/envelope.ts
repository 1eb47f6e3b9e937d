/** Validates the envelope of a new submission (RFC 8621 7), with the release time of FUTURERELEASE (RFC 4865). */
import * as v from 'valibot';
import type { Steps } from '../../base/async/turns.ts';
import { text } from '../../base/wire/schemas.ts';
import { canonicalAddress, formatAddress, parseAddress } from '../../mail/address.ts';
import { readWholeEnvelope } from '../../mail/message/header/envelope.ts';
import type { Submission } from '../../store/submissions/submissions.ts';
import { maxDelayedSend } from '../core/capabilities.ts';
import { invalidProperties, SetError } from '../core/errors.ts';
import { jsonObject, parseDate } from '../core/json.ts';
import { submissionLimits } from './limits.ts';

const address = anyCaseObject({
  email: text(1_000),
  parameters: v.nullish(v.record(text(64), v.nullable(text(64))), null),
});
export const envelopeSchema = anyCaseObject({ mailFrom: address, rcptTo: v.array(address) });
type Envelope = v.InferOutput<typeof envelopeSchema>;

/** The last three describe the message, which the hub examines itself. */
const SENDER_PARAMETERS = new Set(['HOLDFOR', 'HOLDUNTIL', 'BODY', 'SMTPUTF8', 'SIZE']);

/** Accepts keys in any letter case, because the aerc 0.20 client writes `mailfrom`. An exact spelling wins. */
function anyCaseObject<E extends v.ObjectEntries>(entries: E) {
  const respell = (given: Readonly<Record<string, unknown>>): Record<string, unknown> => {
    const spellingOf = (name: string) => Object.keys(given).find((key) => key.toLowerCase() === name.toLowerCase());
    return Object.fromEntries(
      Object.keys(entries).map((name) => [name, given[name] ?? given[spellingOf(name) ?? name]]),
    );
  };
  return v.pipe(jsonObject, v.transform(respell), v.object(entries));
}

/** For a submission without an envelope. `isAllowed` tells whether the identity covers an address. */
export function* envelopeOfHeader(
  header: Buffer,
  identityEmail: string,
  isAllowed: (email: string) => boolean,
): Steps<Envelope> {
  const { sender, to, cc, bcc } = yield* readWholeEnvelope(header);
  const emailsOf = (list: typeof to): string[] =>
    list.flatMap(({ mailbox, host }) => {
      if (host === null || mailbox === null) return [];
      return host === '' ? mailbox : formatAddress({ localPart: mailbox, domain: host });
    });
  const [author = '', ...others] = emailsOf(sender);
  if (others.length > 0)
    throw new SetError('invalidEmail', 'Cannot send the message: it has several senders. Name one in Sender.', {
      properties: ['sender'],
    });
  const plain = (email: string) => ({ email, parameters: null });
  return {
    mailFrom: plain(isAllowed(author) ? author : identityEmail),
    rcptTo: emailsOf([...to, ...cc, ...bcc]).map(plain),
  };
}

/** SetError('invalidProperties' | 'noRecipients' | 'tooManyRecipients' | 'invalidRecipients') */
export function checkEnvelope(
  { mailFrom, rcptTo }: Envelope,
  nowMs: number,
): Pick<Submission, 'sender' | 'parameters' | 'recipients' | 'sendAtMs'> {
  const { email: sender, parameters } = mailFrom;
  if (sender !== '' && parseAddress(sender) === undefined) throw invalid('mailFrom is not a valid address');
  if (rcptTo.some((each) => Object.keys(each.parameters ?? {}).length > 0))
    throw invalid('recipients cannot have parameters');
  const recipients = checkRecipients(rcptTo.map(({ email }) => email));
  return { sender, parameters, recipients, sendAtMs: releaseTimeMs(parameters ?? {}, nowMs) };
}

function checkRecipients(given: readonly string[]): string[] {
  const maxRecipients = submissionLimits.recipients;
  const distinct = [...new Set(given)];
  if (distinct.length === 0)
    throw new SetError('noRecipients', 'Cannot send the message: it has no recipient. Add one.');
  if (distinct.length > maxRecipients)
    throw new SetError(
      'tooManyRecipients',
      `Cannot send the message: it has over ${maxRecipients} recipients. Remove some.`,
      { maxRecipients },
    );
  const invalidRecipients = distinct.filter((email) => parseAddress(email) === undefined);
  if (invalidRecipients.length > 0)
    throw new SetError('invalidRecipients', 'Cannot send the message: an address is invalid. Correct it.', {
      invalidRecipients,
    });
  return [...new Map(distinct.map((email) => [canonicalAddress(email), email])).values()];
}

function releaseTimeMs(parameters: Readonly<Record<string, string | null>>, nowMs: number): number {
  const values = new Map<string, string>();
  for (const [given, value] of Object.entries(parameters)) {
    const name = given.toUpperCase();
    if (!SENDER_PARAMETERS.has(name) || values.has(name))
      throw invalid(`the parameter ${given} is unsupported or repeated`);
    values.set(name, value ?? '');
  }
  const [seconds, until] = [values.get('HOLDFOR'), values.get('HOLDUNTIL')];
  if (seconds !== undefined && until !== undefined) throw invalid('it has both HOLDFOR and HOLDUNTIL');
  if (seconds !== undefined && !/^\d{1,9}$/.test(seconds)) throw invalid('HOLDFOR must be a number of seconds');
  const timeMs = until === undefined ? nowMs + Number(seconds ?? 0) * 1000 : parseDateTime(until);
  if (timeMs > nowMs + maxDelayedSend * 1000)
    throw invalid(`a message can be held for at most ${maxDelayedSend} seconds`);
  return Math.max(nowMs, timeMs);
}

/** RFC 3339, with any offset. */
function parseDateTime(value: string): number {
  const timeMs = parseDate(value);
  if (timeMs !== undefined) return timeMs;
  throw invalid('HOLDUNTIL must be a time such as 2030-01-31T08:00:00Z');
}

function invalid(reason: string): SetError {
  return invalidProperties(['envelope'], `Cannot use the envelope: ${reason}.`);
}
