/**
 * Takes the JMAP submissions that copies offer to this hub. Each runs as the transaction of a logged-in SMTP client,
 * through the same checks and the same acceptance.
 */

import { call } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import {
  type SubmissionOffer,
  type SubmissionOutcome,
  submissionMethods,
} from '../../copy-api/mailflow/submission-methods.ts';
import { isGone, locateGuid, locateGuids } from '../../directory/guid-locator.ts';
import { isOnBehalf } from '../../directory/send-as.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { noTracking, type Track } from '../../mail/transit/tracking.ts';
import { isSuccess } from '../delivery/recipient-replies.ts';
import { noPolicy } from '../policy/mail-policy.ts';
import { addRecipient, type CheckOptions, checkAndAccept } from '../reception/message-checks.ts';
import { MessageReader, type MessageReaderOptions, type ReadMessage } from '../reception/message-reader.ts';
import { type Reception, trackReception } from '../reception/reception-events.ts';
import type { Login } from '../reception/reception-ports.ts';
import type { ClientSession, SessionState } from '../reception/session-state.ts';
import { combine, refusalsOfUnread } from '../reception/smtp-session.ts';
import { refusalOfAddress } from '../reception/submission-identity.ts';
import { type Reply, replies } from '../replies.ts';
import { isRetried, outcomeOf } from './submission-outcome.ts';

interface ReceiverOptions extends CheckOptions, MessageReaderOptions {
  readonly track?: Track | undefined;
  readonly finders: readonly CopyFinder[];
  /** The storage group that has the message. */
  readonly source: CopyFinder;
}

/** A reply for each recipient, and what message tracking shows. */
type Result = Partial<Reception> & { readonly replied: readonly Reply[] };

/** Rejects if the copy stops offering the message. */
export async function receiveSubmission(options: ReceiverOptions, offer: SubmissionOffer): Promise<SubmissionOutcome> {
  const { id, remoteAddress, sender, sizeBytes, release } = offer;
  const recipients = offer.recipients.map(addressIn);
  const login = await loginFor(options, offer);
  const { replied, ...found } = 'code' in login ? toAll(offer, login) : await transact(options, offer, login);
  const outcome = outcomeOf(recipients, replied, options.limits.maxMessageBytes);
  const client = { client: remoteAddress, login: 'code' in login ? undefined : login.address };
  const acceptedMs = release?.acceptedMs ?? options.clock.wallMs();
  const reception = { ...client, sender, sizeBytes, acceptedMs, trace: id, ...found };
  // A successful trial is not tracked.
  const isTracked = (_: unknown, index: number): boolean => release !== undefined || replied[index]?.code !== 250;
  trackReception(options.track ?? noTracking, reception, recipients.filter(isTracked), replied.filter(isTracked));
  return outcome;
}

/**
 * A user who may write a calendar sends its messages from the owner's addresses. The login stays her own, so her lock
 * and her sending limits apply, and groups judge her.
 */
async function loginFor(
  options: ReceiverOptions,
  { userGuid, ownerGuid, sender }: SubmissionOffer,
): Promise<Login | Reply> {
  const owner =
    ownerGuid === undefined ? undefined : await findLogin(options, ownerGuid, submissionMethods.calendarOwner);
  if (owner !== undefined && ('code' in owner || ownerGuid === userGuid)) return owner;
  const user = await findLogin(options, userGuid, submissionMethods.submitter);
  if (owner === undefined || 'code' in user) return user;
  const sendAs = await options.maySendAs(sender, user);
  if (sendAs === 'undecided') return replies.sendAs.undecided;
  // That check has also brought the record of the owner's aliases in the user directory up to date.
  const found = await locateGuid(options.finders, { guid: ownerGuid ?? '', address: owner.address });
  if (typeof found === 'string') return replies.sendAs.undecided;
  const others = [...user.others, owner.address, ...(found.aliases ?? owner.others)];
  return { ...user, others, ...((sendAs === 'denied' || isOnBehalf(sendAs)) && { isActing: true as const }) };
}

/** The account as it is now. A delegate's may be in any storage group. */
async function findLogin(
  { source, finders }: ReceiverOptions,
  guid: string,
  method: typeof submissionMethods.submitter,
): Promise<Login | Reply> {
  let isUndecided = false;
  for (const finder of new Set([source, ...finders])) {
    const found = await tryActive(finder, method, guid);
    if (found === 'closed') return replies.accountClosed;
    if (typeof found === 'object') return { ...found, storageGroup: finder.storageGroup };
    isUndecided ||= found !== 'unknown';
  }
  return isUndecided ? replies.sendAs.undecided : replies.accountClosed;
}

async function transact(options: ReceiverOptions, offer: SubmissionOffer, login: Login): Promise<Result> {
  const policy = await (options.policy?.() ?? noPolicy);
  if (policy === undefined) return toAll(offer, replies.policyUnavailable);
  if (offer.sizeBytes > options.limits.maxMessageBytes) return toAll(offer, replies.tooLarge);
  const senderRefusal = await refusalOfAddress(options, login, offer.sender);
  if (senderRefusal !== undefined) return toAll(offer, senderRefusal);
  const { release } = offer;
  const deliveryId = Buffer.from(offer.id.slice(1), 'hex');
  const submission = {
    deliveryId,
    acceptedMs: release?.acceptedMs,
    isTrial: release === undefined,
    filedIn: offer.filedIn,
  };
  const session = sessionOf(offer, login);
  const state: SessionState = { failedLogins: 0, policy, recipients: [], rcpts: [], submission };
  const refusals: (Reply | undefined)[] = [];
  for (const address of await currentAddresses(options, offer.recipients)) {
    if (typeof address !== 'string') {
      if (isRetried(address)) return toAll(offer, address);
      refusals.push(address);
      continue;
    }
    const refusal = await addRecipient(options, session, state, address);
    // The outbox takes a delivery id once, so the recipients cannot be spread over several attempts.
    if (refusal !== undefined && isRetried(refusal)) return toAll(offer, refusal);
    if (refusal === undefined) session.envelope.rcptTo.push({ address, args: {} });
    refusals.push(refusal);
  }
  // Only the outbox of the first attempt knows the delivery id, and the user may have moved since.
  const outbox = options.finders.find(({ storageGroup }) => storageGroup === release?.outbox)?.storageGroup;
  state.recipients = state.recipients.map((each) =>
    each.isOutgoing && outbox ? { ...each, storageGroup: outbox } : each,
  );
  const data = state.rcpts.length === 0 ? { replied: [] } : await transmit(options, offer, session, state);
  const remaining = [...data.replied];
  return { ...data, replied: refusals.map((refusal) => refusal ?? remaining.shift() ?? replies.internal) };
}

/** A meeting's local parties are bound to GUIDs, so that a former address's next owner gets nothing. */
async function currentAddresses({ source, finders }: ReceiverOptions, recipients: readonly string[]) {
  const parties = recipients.map((each) => ({ guid: guidIn(each) ?? '', address: addressIn(each) }));
  const owners = await Promise.all(
    parties.map(async ({ guid, address }) => guid && (await source.identify?.(address))),
  );
  const outdated = new Set(parties.filter(({ guid }, index) => guid !== owners[index]));
  const locate = await locateGuids(finders, [...outdated]);
  return parties.map((party): string | Reply => {
    const found = outdated.has(party) ? locate(party.guid) : party;
    return typeof found === 'object' ? found.address : replies.recipient[isGone(found) ? 'unknown' : found];
  });
}

/** The equivalent of DATA. It returns a reply for each accepted recipient. */
async function transmit(
  options: ReceiverOptions,
  offer: SubmissionOffer,
  session: ClientSession,
  state: SessionState,
): Promise<Result> {
  const { rcpts } = state;
  const reader = new MessageReader(options);
  try {
    const message = await readInto(reader, options.source, offer);
    if (message.kind !== 'message')
      return {
        replied: rcpts.map(() =>
          message.kind === 'gone' ? replies.notTaken['no-copy'] : refusalsOfUnread[message.kind],
        ),
      };
    const { verdict, ...found } = await checkAndAccept(options, session, state, message);
    const replied = rcpts.map((first, index) => {
      if (verdict.kind === 'no-answer') return replies.unconfirmed;
      const own = verdict.replies.slice(first, rcpts[index + 1]);
      return own.find(isSuccess) ?? combine(own);
    });
    return { bytes: message.bytes, ...found, replied };
  } finally {
    reader.abandon();
    reader.release();
  }
}

async function readInto(
  reader: MessageReader,
  source: CopyFinder,
  { id, sizeBytes }: SubmissionOffer,
): Promise<ReadMessage> {
  const feed = async (): Promise<void> => {
    for (let from = 0; from < sizeBytes;) {
      const copy = source.active();
      const piece = copy && (await call(copy.rpc, submissionMethods.contents, { id, from }));
      if (!piece?.length) return reader.abandon();
      from += piece.length;
      // SMTP data always ends with a line break, so every later step gets what an SMTP client would have sent.
      const isUnterminated = from >= sizeBytes && piece.at(-1) !== 0x0a;
      await reader.add(isUnterminated ? Buffer.concat([piece, Buffer.from('\r\n')]) : piece);
    }
    reader.finish();
  };
  const [message] = await Promise.all([reader.read(), feed()]);
  return message;
}

function sessionOf({ id, remoteAddress, sender, sizeBytes }: SubmissionOffer, login: Login): ClientSession {
  const mailFrom = { address: sender, args: { SIZE: String(sizeBytes) } };
  const envelope = { mailFrom, rcptTo: [] };
  const greeting = { hostNameAppearsAs: 'jmap', transmissionType: 'HTTP', tlsOptions: false } as const;
  return { id, transaction: 1, remoteAddress, user: login, envelope, ...greeting };
}

function toAll({ recipients }: SubmissionOffer, reply: Reply): Result {
  return { replied: recipients.map(() => reply) };
}
