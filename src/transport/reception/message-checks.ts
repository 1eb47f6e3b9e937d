/**
 * The steps between the end of DATA and acceptance.ts: the checks of sender, authors and loops, sender authentication,
 * the spam filter, the header changes of a submission, and the trace.
 */
import type { SMTPServerSession } from 'smtp-server';
import { runInTurns } from '../../base/async/turns.ts';
import { type Clock, sleep } from '../../base/clock.ts';
import { authorsOf } from '../../mail/transit/authors.ts';
import { withSubject } from '../../mail/transit/rewritten-subject.ts';
import { asSubmitted } from '../../mail/transit/submitted-message.ts';
import type { ReceptionLimits } from '../limits.ts';
import { type Reply, replies } from '../replies.ts';
import type { Verdict } from './acceptance.ts';
import { wasDeliveredToAll } from './delivery-loop.ts';
import type { WholeMessage } from './message-reader.ts';
import type { Reception } from './reception-events.ts';
import type { Login, ReceptionKind, ReceptionPorts } from './reception-ports.ts';
import type { CheckedMessage } from './sender-checks.ts';
import { loginOf, type SessionState, senderOf } from './session-state.ts';
import type { SpamVerdict } from './spam-filter.ts';
import { type Authorship, originOfSubmitted, refusalOfSender } from './submission-identity.ts';
import { traceOf } from './trace.ts';

export interface CheckOptions extends ReceptionPorts {
  readonly kind: ReceptionKind;
  readonly hostName: string;
  readonly limits: ReceptionLimits;
  readonly clock: Clock;
}

const NOT_JUDGED: SpamVerdict = { kind: 'unknown' };

/** The LMTP port is open to any client, so only private networks and the listed internal servers are trusted. */
export function isOwnLmtp(options: CheckOptions, { remoteAddress }: SMTPServerSession): boolean {
  const client = options.kind === 'lmtp' ? options.clientAt(remoteAddress) : undefined;
  return client !== undefined && (client.isNear || client.isInternal);
}

/** The verdict has one reply for each recipient after group expansion. The other fields are for message tracking. */
export async function checkAndAccept(
  options: CheckOptions,
  session: SMTPServerSession,
  { recipients, rcpts, hasLostAccount, outcome, policy }: SessionState,
  message: WholeMessage,
): Promise<{ verdict: Verdict } & Partial<Reception>> {
  const toAll = (reply: Reply): Verdict => ({ kind: 'answer', replies: recipients.map(() => reply) });
  const names = recipients.map(({ name }) => name);
  // The sender is checked again, because a client can wait for minutes between MAIL and the end of its message.
  const refusal = hasLostAccount
    ? replies.accountChanged
    : await refusalOfSender(options, loginOf(session), outcome, senderOf(session));
  if (refusal !== undefined) return { verdict: toAll(refusal) };
  const login = loginOf(session);
  const authorship = refusalOfHeader(options, session, message, names) ?? (await originOf(options, session, message));
  if ('code' in authorship) return { verdict: toAll(authorship) };
  const { origin, needsSender = false } = authorship;
  const sender = senderOf(session);
  const [{ bytes, results }, judged] = isOwnLmtp(options, session)
    ? [{ bytes: message.bytes, results: undefined }, NOT_JUDGED]
    : await authenticateAndFilter(options, session, message, names);
  if (judged.kind === 'stopped')
    return { verdict: toAll(judged.reply), results, spam: 'stopped by the filter', isDiscarded: true };
  const spam = judged.kind === 'judged' ? judged.status : undefined;
  const content = login === undefined ? { bytes } : await submitted(options.clock, session, bytes, login, needsSender);
  const acceptedMs = options.clock.wallMs();
  const trace = traceOf(session, {
    login: login?.address,
    submitter: login?.guid,
    origin,
    hostName: options.hostName,
    wallMs: acceptedMs,
    mailboxes: recipients.map(({ name, address }) => [name, address] as const),
    results,
    spam,
  });
  // In LMTP too, one reply covers all members of a group.
  const hasOneReply = options.kind !== 'lmtp' || recipients.length > rcpts.length;
  const quarantine = judged.kind === 'judged' ? judged.quarantine : undefined;
  const marked = quarantine === undefined ? recipients : recipients.map((each) => ({ ...each, quarantine }));
  const incoming = {
    login,
    sender,
    recipients: marked,
    rest: message.rest,
    hasOneReply,
    trace,
    acceptedMs,
    policy,
    ...content,
  };
  return { verdict: await options.accept(incoming), bytes: content.bytes, trace, acceptedMs, results, spam };
}

function refusalOfHeader(options: CheckOptions, session: SMTPServerSession, message: WholeMessage, names: string[]) {
  if (message.receivedCount > options.limits.maxReceivedFields) return replies.loop;
  if (isOwnLmtp(options, session)) return undefined;
  // The checks stop at the header limits, so they would miss a second From or forged Authentication-Results beyond.
  if (!message.isHeaderWithinLimits) return replies.headerTooLarge;
  return options.kind !== 'submission' && wasDeliveredToAll(message.bytes, names) ? replies.returned : undefined;
}

/** Returns a reply if a submitted message names an author that its user may not use. */
async function originOf(
  options: CheckOptions,
  session: SMTPServerSession,
  { bytes }: WholeMessage,
): Promise<Authorship | Reply> {
  const login = loginOf(session);
  if (login === undefined)
    return { origin: options.clientAt(session.remoteAddress).isNeighbour ? 'neighbour' : 'outside' };
  return originOfSubmitted(await runInTurns(authorsOf(bytes), () => sleep(options.clock, 0)), options, login);
}

/** Submitted mail bypasses the spam filter, and mail from internal servers bypasses sender authentication. */
async function authenticateAndFilter(
  options: CheckOptions,
  session: SMTPServerSession,
  { bytes, rest }: WholeMessage,
  names: readonly string[],
): Promise<[CheckedMessage, SpamVerdict]> {
  const { checks, spamFilter, clock } = options;
  const isSubmitted = options.kind === 'submission';
  const client = { clientAddress: session.remoteAddress, clientName: String(session.hostNameAppearsAs) };
  const message = { bytes, rest, sender: senderOf(session), ...client, isSubmitted };
  const connection = { id: session.id, tls: session.tlsOptions || undefined };
  const isChecked = isSubmitted || !options.clientAt(message.clientAddress).isInternal;
  const [checked, verdict] = await Promise.all([
    (isChecked ? checks?.check(message) : undefined) ?? { ...message, results: undefined },
    spamFilter !== undefined && !isSubmitted ? spamFilter.judge(message, [...new Set(names)], connection) : NOT_JUDGED,
  ]);
  if (verdict.kind !== 'judged' || verdict.subject === undefined) return [checked, verdict];
  const rewritten = await runInTurns(withSubject(checked.bytes, verdict.subject), () => sleep(clock, 0));
  return [{ ...checked, bytes: rewritten }, verdict];
}

function submitted(clock: Clock, session: SMTPServerSession, message: Buffer, login: Login, needsSender: boolean) {
  const acceptedMs = clock.wallMs();
  const id = `${acceptedMs.toString(36)}.${session.id}.${session.transaction}`;
  const identity = { id, sender: senderOf(session) || login.address, acceptedMs };
  return runInTurns(asSubmitted(message, identity, needsSender ? login.address : undefined), () => sleep(clock, 0));
}
