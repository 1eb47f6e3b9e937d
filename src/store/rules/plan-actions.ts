/**
 * Turns the actions of a mailbox's scripts into what the delivery records: folders, flags, outgoing messages and marks.
 * If an action cannot be carried out, the message stays in the mailbox and the failure is reported.
 */

import { sha256 } from '../../base/checksum.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { parseFlag } from '../../mail/flags.ts';
import { MAX_UID } from '../../mail/limits.ts';
import { INBOX, isOthers } from '../../mail/mailbox-name.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import {
  type Actions,
  type Filing,
  joinActions,
  KEEP,
  type Notification,
  type Rejection,
  type Vacation,
} from '../../mail/sieve/actions.ts';
import {
  type Answerer,
  isAutoSubmitted,
  printNotification,
  printRejection,
  printVacation,
  type ReplyStamp,
  whyNotAnswered,
  whyNoVacation,
} from '../../mail/sieve/replies.ts';
import { ScriptError, shown } from '../../mail/sieve/script-error.ts';
import { type Delivery, deliveryLimits } from '../../mail/transit/delivery.ts';
import { decodeTrace, encodeTrace, responseTrace } from '../../mail/transit/delivery-trace.ts';
import { referenceOrAddress } from '../../mail/transit/recipient-reference.ts';
import { isInSite, leavesFirm, type MailSite } from '../../mail/transit/site.ts';
import type { AccessMark } from '../../settings/mailbox-settings.ts';
import { DELIVERY_MEMORY_MS, MAX_REDIRECT_HOPS } from '../limits.ts';
import type { FlagMask, Folder, Mailbox } from '../mail-types.ts';
import { fitsQuota, quotaOf } from '../messages/quota.ts';
import { type Leaving, outboxRefusal } from '../outbox/plan-outgoing.ts';
import type { PlanContext } from '../plan-context.ts';
import { nameOfFolder } from '../sharing/other-users.ts';
import { settableFlags } from '../sharing/rights.ts';
import { noteOfDelivery, type Verdict } from './delivery-scripts.ts';
import { type MarkName, newMark, noteOfMark } from './marks.ts';
import { NotificationCount } from './notification-count.ts';
import { markOfTarget, marksOf } from './redirect-marks.ts';
import type { Mark } from './rule-facts.ts';
import { ScriptFolders } from './script-folders.ts';
import type { StoredScripts } from './scripts.ts';

export interface Filed {
  readonly folder: Folder;
  /** The folder's name as it appears in the recipient's folder list. */
  readonly name: string;
  readonly flags: number;
  readonly keywords: readonly string[];
  /** The message becomes a deleted item at once. */
  readonly isDeleted?: boolean;
  readonly isByOrganisation?: boolean;
}

/** What becomes of a message at one mailbox. */
export interface Fate {
  readonly filed: readonly Filed[];
  readonly redirects: readonly string[];
  /** The external ones among `redirects` that the user's script has asked for. A later lock holds them. */
  readonly ownRedirects?: readonly string[];
  /** The organisation's among `redirects`. A customer's transport rule must not stop them. */
  readonly exemptRedirects?: readonly string[];
  /** An administrator's forwarding is `stopped` by the organisation's script, or is `only`: it keeps no copy. */
  readonly forwarding?: 'stopped' | 'only';
  /** The mailbox keeps a copy that only administrators see (delivery/hidden-copies.ts). */
  readonly hiddenIn?: Folder | undefined;
  /** For the tracking log, if no script has discarded it. */
  readonly discardedBy?: string;
  readonly marks: readonly Mark[];
  /** An absence note, or the notice of a rejection. */
  readonly reply?: Delivery | undefined;
  readonly notifications?: readonly Leaving[];
  readonly rejection?: Rejection | undefined;
  /** For the tracking log. */
  readonly notes: readonly string[];
  /** For the owner: why the script has done nothing. */
  readonly failure?: string | undefined;
}

/** The message at one mailbox. */
export interface Landing {
  readonly mailbox: Mailbox;
  /** The folder to which the message goes without a script. */
  readonly folder: Folder;
  /** The address by which the envelope named this mailbox directly, if it did. */
  readonly namedAs: string | undefined;
  readonly sizeBytes: number;
  readonly isJunk: boolean;
  /** How often the message was redirected on its way here. */
  readonly hops: number;
  /** The message has come back: the target of the mailbox's forwarding or redirect is gone or beyond a limit. */
  readonly isKeeper?: boolean;
  /** Whether an administrator forwards the mailbox's mail, and whether a copy is kept. */
  readonly forwarding?: 'copy' | 'only' | undefined;
  /** How many more replies and redirects the delivery may cause. */
  readonly room: { readonly replies: number; readonly redirects: number };
}

export interface Surroundings {
  readonly present: PlanContext;
  readonly delivery: Delivery;
  readonly scripts: StoredScripts;
  readonly site: MailSite;
  /** Returns true if creating the folder will be tried before the next plan, and false if that has already failed. */
  readonly willCreate: (mailboxId: number, filing: Filing) => boolean;
}

export function unruledFate(folder: Folder): Fate {
  return { filed: [{ folder, name: folder.name, flags: 0, keywords: [] }], redirects: [], marks: [], notes: [] };
}

/** A script whose actions cannot all be carried out has failed. The other one still counts. */
export function planActions(surroundings: Surroundings, landing: Landing, verdict: Verdict): Fate {
  const organisation = landing.isKeeper ? withoutCopies(verdict.organisation) : verdict.organisation;
  const forwarding = forwardingAfter(organisation, landing);
  const owner = forwarding === 'only' ? replyOf(verdict.owner) : verdict.owner;
  const attempt = (first: Actions, second: Actions): Fate | string => {
    try {
      const actions = joinActions(first, second);
      const plan = new ActionPlan(surroundings, landing, verdict, forwarding === 'only');
      return {
        ...plan.fate(forwarding === 'only' ? withoutInbox(actions) : actions),
        ...(forwarding && { forwarding }),
      };
    } catch (error) {
      if (error instanceof ScriptError) return error.message;
      throw error;
    }
  };
  const withoutOrganisation = (why: string): Fate =>
    noted(
      planActions(surroundings, landing, { ...verdict, organisation: KEEP }),
      `the organisation's script failed: ${why}`,
    );
  if (typeof organisation === 'string') return withoutOrganisation(organisation);
  const both = typeof owner === 'string' ? owner : attempt(organisation, owner);
  if (typeof both !== 'string') return both;
  const alone = attempt(organisation, { ...KEEP, keep: organisation.keep });
  if (typeof alone !== 'string') return { ...noted(alone, `the script failed: ${both}`), failure: both };
  return organisation === KEEP ? unruledFate(landing.folder) : withoutOrganisation(alone);
}

/** A script that files into the inbox overrides the spam filter; any other that cancels `keep` stops the forwarding. */
function forwardingAfter(organisation: Actions | string, { forwarding }: Landing): Fate['forwarding'] {
  if (forwarding === undefined || typeof organisation === 'string') return undefined;
  if (organisation.keep === undefined && !organisation.filings.some(isToInbox)) return 'stopped';
  return forwarding === 'only' ? forwarding : undefined;
}

/** If the user gets no copy, only the automatic reply is carried out. */
function replyOf(owner: Actions | string): Actions {
  return typeof owner === 'string' ? KEEP : { ...KEEP, vacation: owner.vacation };
}

/** The organisation's script has filed its copies when the message first arrived. */
function withoutCopies(actions: Actions | string): Actions | string {
  if (typeof actions === 'string' || actions.filings.length === 0) return actions;
  const filings = actions.filings.filter(isToInbox);
  return actions.keep === undefined && filings.length === 0 ? actions : { ...actions, filings };
}

function withoutInbox(actions: Actions): Actions {
  return { ...actions, keep: undefined, filings: actions.filings.filter((filing) => !isToInbox(filing)) };
}

function isToInbox({ folder, specialUse }: Filing): boolean {
  return folder === INBOX && specialUse === undefined;
}

function noted(fate: Fate, note: string): Fate {
  return { ...fate, notes: [note, ...fate.notes] };
}

class ActionPlan {
  readonly #notes: string[] = [];
  readonly #surroundings: Surroundings;
  readonly #present: PlanContext;
  readonly #landing: Landing;
  readonly #verdict: Verdict;
  readonly #mailboxId: number;
  readonly #folders: ScriptFolders;
  readonly #marks: Mark[] = [];
  #accessMarks: readonly AccessMark[] | undefined;
  /** The mailbox keeps no copy, because an administrator forwards the message. */
  readonly #onlyForwards: boolean;

  constructor(surroundings: Surroundings, landing: Landing, verdict: Verdict, onlyForwards: boolean) {
    this.#onlyForwards = onlyForwards;
    this.#surroundings = surroundings;
    this.#present = surroundings.present;
    this.#landing = landing;
    this.#verdict = verdict;
    this.#mailboxId = landing.mailbox.id;
    this.#folders = new ScriptFolders(surroundings.present, surroundings.site, landing.mailbox.id);
  }

  /** Problem('ScriptInvalid') */
  fate(actions: Actions): Fate {
    const { vacation, rejection, seen } = actions;
    const note = noteOfDelivery(this.#surroundings.delivery.deliveryId);
    for (const { id, seconds } of seen) this.#marks.push(this.#mark(['seen', id], seconds * 1_000, note));
    const wanted = this.#filed(actions);
    const allowed = this.#despiteLock(actions.redirects.filter((address) => !this.#isSuspended(address)));
    const redirects = this.#redirects(allowed);
    const isWithheld = redirects === undefined || allowed.length < actions.redirects.length;
    const mustStay = isWithheld && wanted.length === 0 && !this.#onlyForwards;
    const filed = mustStay ? unruledFate(this.#landing.folder).filed : wanted;
    const reply = rejection === undefined ? vacation && this.#vacation(vacation) : this.#rejection(rejection);
    const ownRedirects = redirects?.filter((address) => this.#isStoppedByLock(address)) ?? [];
    return {
      filed,
      redirects: redirects?.map((address) => (this.#isOwners(address) ? this.#boundTo(address) : address)) ?? [],
      ownRedirects,
      exemptRedirects: redirects?.filter((address) => !this.#isOwners(address)) ?? [],
      marks: this.#marks,
      reply,
      notifications: this.#notifications(actions, this.#landing.room.replies - (reply === undefined ? 0 : 1)),
      rejection,
      notes: [...new Set(this.#notes)],
    };
  }

  #filed({ keep, filings }: Actions): readonly Filed[] {
    const byFolder = new Map<number, Filed>();
    const { organisation } = this.#verdict;
    const add = (folder: Folder | undefined, flags: readonly string[], isByOrganisation = false): void => {
      if (folder === undefined) return;
      const name = nameOfFolder(this.#present.queries, this.#mailboxId, folder);
      const allowed = settableFlags(this.#folders.rightsIn(folder));
      byFolder.set(folder.id, { folder, name, isByOrganisation, ...storedFlags(flags, allowed) });
    };
    const general = typeof organisation === 'string' ? [] : organisation.filings;
    for (const filing of filings) add(this.#folderFor(filing), filing.flags, general.includes(filing));
    if (keep !== undefined) add(this.#landing.folder, keep);
    for (const [ownerId, copies] of Map.groupBy(byFolder.values(), ({ folder }) => folder.mailboxId))
      this.#checkRoom(ownerId, copies);
    return [...byFolder.values()];
  }

  /** The delivery itself has checked the room for one copy in the recipient's mailbox. */
  #checkRoom(ownerId: number, copies: readonly Filed[]): void {
    const [isOwn, messages] = [ownerId === this.#mailboxId, copies.length];
    if (isOwn && messages === 1) return;
    if (fitsQuota(quotaOf(this.#present, ownerId), { messages, sizeBytes: messages * this.#landing.sizeBytes })) return;
    if (isOwn) throw new ScriptError(`the mailbox has no room for ${messages} copies`);
    throw new ScriptError(`the mailbox of the folder ${shown(copies[0]?.name ?? '')} is full`);
  }

  /** Undefined while the folder is still to be created. */
  #folderFor(filing: Filing): Folder | undefined {
    const use = filing.specialUse?.toLowerCase();
    const all = use === undefined ? [] : this.#present.queries.folders(this.#mailboxId);
    const folder = all.find(({ specialUse }) => specialUse?.toLowerCase() === use) ?? this.#folders.find(filing.folder);
    if (folder !== undefined && folder.uidNext < MAX_UID) return folder;
    if (folder !== undefined) throw new ScriptError(`the folder ${shown(folder.name)} is full: its UIDs are used up`);
    if (filing.creates && this.#surroundings.willCreate(this.#mailboxId, filing)) return undefined;
    const state = filing.creates ? 'cannot be created' : 'does not exist';
    const orRights = isOthers(filing.folder) ? ', or you may not add messages to it' : '';
    throw new ScriptError(`the folder ${shown(filing.folder)} ${state}${orRights}`);
  }

  #isSuspended(address: string): boolean {
    const why = this.#isOwners(address) ? this.#whySuspended(address) : undefined;
    if (why !== undefined) this.#notes.push(`not redirected to ${shown(address)}: ${why}`);
    return why !== undefined;
  }

  #whySuspended(address: string): string | undefined {
    if (!leavesFirm(address, this.#landing.mailbox.address, this.#surroundings.site)) return undefined;
    const suspension = this.#markOf(address)?.suspendedBy;
    return suspension && SUSPENDED[suspension];
  }

  /** A reference to the recipient who had the address when the user chose it. */
  #boundTo(address: string): string {
    return referenceOrAddress(address, this.#isOurs(address) ? this.#markOf(address)?.guid : undefined);
  }

  #markOf(address: string): AccessMark | undefined {
    this.#accessMarks ??= marksOf(this.#present, this.#mailboxId);
    return markOfTarget(this.#accessMarks, address);
  }

  /** A lock withholds the user's redirects if one of them is external. The organisation's continue. */
  #despiteLock(addresses: readonly string[]): readonly string[] {
    if (!addresses.some((address) => this.#isStoppedByLock(address)) || !this.#isLocked()) return addresses;
    this.#notes.push(`not redirected: ${LOCKED}`);
    return addresses.filter((address) => !this.#isOwners(address));
  }

  /**
   * Returns undefined if the redirects are withheld, and the message must stay. A mailbox redirects a message once. If
   * it arrives again with the same hop count, it is a retry of the same delivery; with a higher one, it has looped.
   */
  #redirects(addresses: readonly string[]): readonly string[] | undefined {
    if (addresses.length === 0) return addresses;
    const { hops } = this.#landing;
    // The mark cannot tell: in async mode the message comes back under another id.
    if (this.#landing.isKeeper) return this.#leftOut('not redirected: it has come back, and stays in the mailbox');
    const name: MarkName = ['redirected', this.#surroundings.delivery.deliveryId.toString('hex')];
    const hopsBefore = noteOfMark(this.#present, this.#mailboxId, name);
    if (hopsBefore === hops) return [];
    const outside = addresses.filter((address) => !this.#isOurs(address));
    const why = hopsBefore === undefined ? this.#whyWithheld(addresses) : LOOP;
    if (why !== undefined) return this.#leftOut(`not redirected: ${why}`);
    for (const address of outside) this.#checkWayOut(address);
    this.#marks.push(this.#mark(name, DELIVERY_MEMORY_MS, hops));
    return addresses;
  }

  #whyWithheld(addresses: readonly string[]): string | undefined {
    const { isJunk, hops, room, sizeBytes } = this.#landing;
    if (isJunk) return SPAM;
    if (this.#wasHere() || hops >= MAX_REDIRECT_HOPS) return LOOP;
    return addresses.length > room.redirects || outboxRefusal(this.#present, sizeBytes) ? NO_ROOM : undefined;
  }

  #checkWayOut(address: string): void {
    if (this.#isOwners(address) && !this.#surroundings.scripts.redirectsOutside(this.#mailboxId))
      throw new ScriptError(`an administrator has forbidden redirects to other domains, such as ${shown(address)}`);
    if (!this.#isReachable(address)) throw new ScriptError(`no send connector takes mail for ${shown(address)}`);
  }

  #vacation(vacation: Vacation): Delivery | undefined {
    const { about } = this.#verdict;
    const answerer = this.#answerer();
    const name: MarkName = ['answered', vacation.handle, canonicalAddress(about.sender)];
    const wasAnswered = noteOfMark(this.#present, this.#mailboxId, name) !== undefined;
    const why =
      whyNoVacation(about, answerer, vacation) ??
      (wasAnswered ? 'the sender has already received one' : this.#whyNoReply());
    if (why !== undefined) return this.#leftOut(`no automatic reply: ${why}`);
    const reply = this.#reply((stamp) => printVacation(about, answerer, vacation, stamp));
    if (vacation.seconds > 0) this.#marks.push(this.#mark(name, vacation.seconds * 1_000));
    this.#notes.push('an automatic reply was queued');
    return reply;
  }

  #rejection({ reason }: Rejection): Delivery | undefined {
    const { about } = this.#verdict;
    const why = whyNotAnswered(about) ?? this.#whyNoReply();
    if (why !== undefined) return this.#leftOut(`no notice of the rejection: ${why}`);
    return this.#reply((stamp) => printRejection(about, this.#answerer(), reason, stamp));
  }

  #whyNoReply(): string | undefined {
    if (this.#landing.isJunk) return SPAM;
    if (this.#isLocked()) return LOCKED;
    if (!this.#isReachable(this.#verdict.about.sender)) return 'no send connector takes mail for its sender';
    return this.#landing.room.replies <= 0 || outboxRefusal(this.#present, 0) ? NO_ROOM : undefined;
  }

  #reply(print: (stamp: ReplyStamp) => Buffer): Delivery {
    const { sender, trace } = this.#surroundings.delivery;
    const recipients = [referenceOrAddress(sender, decodeTrace(trace).senderGuid)];
    return { ...this.#written('reply', print), recipients, trace: responseTrace(decodeTrace(trace)) };
  }

  /** A notification that may not be sent is only noted: the script's other actions do not depend on it. */
  #notifications({ notifications, rejection }: Actions, room: number): readonly Leaving[] {
    if (notifications.length === 0) return [];
    const why = rejection === undefined ? this.#whyNoNotifications(notifications.length, room) : 'it was rejected';
    if (why !== undefined) return this.#leftOut(`no notification: ${why}`) ?? [];
    const { organisation } = this.#verdict;
    const byScript = Map.groupBy(notifications, (each) =>
      typeof organisation !== 'string' && organisation.notifications.includes(each) ? 'organisation' : 'owner',
    );
    return [...byScript].flatMap(([script, wanted]) => {
      const count = new NotificationCount(this.#present, this.#mailboxId, script);
      const leaving = wanted.flatMap((each) => this.#notification(each, script === 'owner', count) ?? []);
      this.#marks.push(...count.marks());
      return leaving;
    });
  }

  #whyNoNotifications(count: number, room: number): string | undefined {
    const { isJunk, isKeeper, hops } = this.#landing;
    if (isJunk) return SPAM;
    // RFC 5436 2.7. Every notification has this field, so none causes another.
    if (isAutoSubmitted(this.#verdict.about.fields)) return 'it was sent automatically';
    if (isKeeper || this.#wasHere() || hops >= MAX_REDIRECT_HOPS) return LOOP;
    return count > room || outboxRefusal(this.#present, 0) ? NO_ROOM : undefined;
  }

  #notification(wanted: Notification, isOwners: boolean, count: NotificationCount): Leaving | undefined {
    const { about } = this.#verdict;
    const isAllowed = (address: string): boolean => {
      const why = this.#whyNotNotified(address, isOwners) ?? count.take();
      this.#notes.push(why === undefined ? 'a notification was queued' : `no notification: ${why}`);
      return why === undefined;
    };
    const notification = { ...wanted, to: wanted.to.filter(isAllowed), cc: wanted.cc.filter(isAllowed) };
    const recipients = [...notification.to, ...notification.cc].map((each) => (isOwners ? this.#boundTo(each) : each));
    if (recipients.length === 0) return undefined;
    const purpose = ['notification', isOwners, ...wanted.to, ...wanted.cc].join('\n');
    const written = this.#written(purpose, (stamp) => printNotification(about, this.#answerer(), notification, stamp));
    // As a redirect, its external recipients count for the user who submitted the message
    // (mailbox/outbox/held-mail.ts).
    const { submitter } = decodeTrace(this.#surroundings.delivery.trace);
    const trace = encodeTrace({ received: '', names: new Map(), submitter, redirects: this.#landing.hops + 1 });
    const held = isOwners ? recipients.filter((address) => !this.#isOurs(address)) : [];
    return {
      delivery: { ...written, recipients, trace },
      originalId: written.deliveryId,
      ruleOwners: new Map(held.map((address) => [address, this.#landing.mailbox.guid])),
      passers: new Map(isOwners ? recipients.map((address) => [address, this.#landing.mailbox.address]) : []),
    };
  }

  #whyNotNotified(address: string, isOwners: boolean): string | undefined {
    const suspension = isOwners ? this.#whySuspended(address) : undefined;
    if (suspension !== undefined || this.#isOurs(address)) return suspension;
    if (isOwners && this.#isLocked()) return LOCKED;
    if (isOwners && !this.#surroundings.scripts.redirectsOutside(this.#mailboxId))
      return `an administrator has forbidden redirects to other domains, such as ${shown(address)}`;
    return this.#isReachable(address) ? undefined : `no send connector takes mail for ${shown(address)}`;
  }

  /**
   * The message's id derives from the delivery, the purpose and the mailbox, so another attempt finds it in the outbox.
   */
  #written(purpose: string, print: (stamp: ReplyStamp) => Buffer): Omit<Delivery, 'recipients' | 'trace'> {
    const { deliveryId: original, acceptedMs } = this.#surroundings.delivery;
    const about = Buffer.from(`${purpose}\n${this.#landing.mailbox.guid}`);
    const deliveryId = sha256(original, about).subarray(0, deliveryLimits.idBytes);
    const bytes = print({ id: deliveryId.toString('hex'), nowMs: this.#present.wallMs });
    return { deliveryId, acceptedMs, sender: '', bytes, structure: encodeStructure(parseMessage(bytes)) };
  }

  #wasHere(): boolean {
    const own = new Set(this.#answerer().addresses.map(canonicalAddress));
    return this.#verdict.about.fields.written('delivered-to').some((each) => own.has(canonicalAddress(each)));
  }

  #answerer(): Answerer {
    const { mailbox, namedAs } = this.#landing;
    const addresses = [mailbox.address, ...this.#present.queries.aliasesOf(mailbox.id)] as const;
    return { displayName: mailbox.displayName, addresses, namedAs };
  }

  /** Whether the redirect is the user's, not the organisation's. */
  #isOwners(address: string): boolean {
    const { organisation } = this.#verdict;
    return typeof organisation === 'string' || !organisation.redirects.includes(address);
  }

  #isStoppedByLock(address: string): boolean {
    return this.#isOwners(address) && !this.#isOurs(address);
  }

  #isLocked(): boolean {
    return this.#present.queries.accounts.of(this.#mailboxId).lockedMs !== null;
  }

  #isOurs(address: string): boolean {
    return isInSite(address, this.#landing.mailbox.address, this.#surroundings.site);
  }

  #isReachable(address: string): boolean {
    return this.#isOurs(address) || this.#surroundings.scripts.hasOutboundRoute(address);
  }

  #mark(name: MarkName, forMs: number, note?: number): Mark {
    return newMark(this.#present, this.#mailboxId, name, forMs, note);
  }

  #leftOut(note: string): undefined {
    this.#notes.push(note);
  }
}

const SPAM = 'it was taken for spam';
const LOCKED = 'the account is locked';
const SUSPENDED = {
  reset: 'the user has not confirmed that since the password was reset',
  conversion: 'the former user had set that',
  directory: 'the account is disabled in the directory',
};
const LOOP = 'it has been here before, or has been redirected too often';
const NO_ROOM = 'too much mail is waiting to leave';

/** Flags that the user may not set in the folder are left out, as in APPEND (RFC 4314 4). */
function storedFlags(names: readonly string[], allowed: FlagMask): Pick<Filed, 'flags' | 'keywords'> {
  const parsed = names.flatMap((name) => parseFlag(name) ?? []);
  return {
    flags: allowed.flags & parsed.reduce((bits, flag) => bits | (flag.kind === 'system' ? flag.bit : 0), 0),
    keywords: parsed.flatMap((flag) => (flag.kind === 'keyword' && allowed.keywords ? flag.keyword : [])),
  };
}
