/**
 * A storage group's queue of meetings whose copies may disagree (docs/internals/meetings.md). A check is recorded
 * before the change that makes it necessary, and stays until it is done. It names mailboxes by GUID, so it is passed
 * on if the mailbox is elsewhere. A needless or repeated check changes nothing.
 */

import type { Pacer } from '../../base/async/turns.ts';
import { sha256 } from '../../base/checksum.ts';
import { temporaryProblem } from '../../base/problem.ts';
import { collectionOf, ENDED_MEETINGS, folderNameOf, isScheduled } from '../../mail/collection-names.ts';
import { guidIn } from '../../mail/transit/recipient-reference.ts';
import type { ChangePort } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import type { Folder } from '../mail-types.ts';
import type { PlanContext } from '../plan-context.ts';
import type { CheckOf, MeetingCheck } from './check-kinds.ts';
import { checkLimits as limits } from './limits.ts';

/** Checks with one id are merged. */
function checkId(check: MeetingCheck): string {
  const { kind, guid, uid, organiser, leaver } = check as Partial<Record<string, unknown>>;
  return sha256(Buffer.from(JSON.stringify([kind, guid, uid, organiser, leaver]))).toString('hex', 0, 12);
}

function merged(earlier: MeetingCheck | undefined, later: MeetingCheck): MeetingCheck {
  if (earlier?.kind === 'changed' && later.kind === 'changed') {
    const parties = [...new Set([...later.parties, ...earlier.parties])].slice(0, limits.checkedParties);
    return { ...later, parties, isAnswer: earlier.isAnswer && later.isAnswer };
  }
  if (earlier?.kind === 'copy' && later.kind === 'copy')
    return { ...earlier, ...later, depth: Math.max(earlier.depth ?? 0, later.depth ?? 0) };
  if (earlier?.kind === 'outcome' && later.kind === 'outcome')
    return { ...later, replies: { ...earlier.replies, ...later.replies } };
  return { ...earlier, ...later } as MeetingCheck;
}

/** An unchanged check is recorded again, because a worker may be about to finish it with what it has read before. */
export function planChecks({ queries }: Pick<PlanContext, 'queries'>, checks: readonly MeetingCheck[]): Fact[] {
  if (checks.length === 0) return [];
  const byId = new Map<string, MeetingCheck>();
  for (const check of checks) {
    const id = checkId(check);
    const stored = queries.sending.meetingCheck(id);
    byId.set(id, merged(byId.get(id) ?? (stored === undefined ? undefined : JSON.parse(stored)), check));
  }
  return [{ type: 'MeetingChecksSet', checks: [...byId].map(([id, check]) => ({ id, value: JSON.stringify(check) })) }];
}

/** What the checks read of an object's header (collections/object-message.ts). */
interface MeetingHeader {
  readonly uid: string;
  readonly summary?: { readonly component: string; readonly endMs: number } | undefined;
  readonly scheduling?: Readonly<Record<string, string>> | undefined;
}

type Version = MeetingHeader | undefined;

export interface MeetingChange {
  readonly writes: readonly { readonly previous: Version; readonly next: Version }[];
  readonly mails?: readonly { readonly recipients: readonly string[] }[] | undefined;
  /** What the other parties have to learn. Absent: anything. `return`: a restore. */
  readonly news?: 'nothing' | 'answers' | 'return' | undefined;
}

/** The checks for a change of a folder's objects. Only future meetings that may have a local party need any. */
export function checksAfter(state: PlanContext, folder: Folder, change: MeetingChange): MeetingCheck[] {
  const { writes, mails = [], news } = change;
  const [collection, guid] = [collectionOf(folder.name), state.queries.mailboxById(folder.mailboxId)?.guid];
  // A room that declines a new meeting keeps only its outline.
  const isReply = folder.name === folderNameOf(ENDED_MEETINGS) && mails.length > 0;
  if (!guid || !collection || !(isScheduled(collection) || isReply) || news === 'nothing') return [];
  const recipients = mails.flatMap((mail) => mail.recipients.flatMap((each) => guidIn(each) ?? []));
  const written = new Set(writes.map(({ next }) => next?.uid));
  return writes.flatMap(({ previous, next }): MeetingCheck[] => {
    const versions = (isReply ? [next] : [next, previous]).filter((each) => each !== undefined);
    const isFuture = ({ summary }: NonNullable<Version>) => isReply || (summary?.endMs ?? 0) > state.wallMs;
    const { uid, scheduling, summary } = versions.find(isFuture) ?? {};
    const parties = [...new Set([...versions.flatMap(localPartiesOf), ...recipients])];
    if (uid === undefined || summary?.component !== 'VEVENT') return [];
    const own = { kind: 'copy', guid, uid, ...(news === 'return' && { isReturned: true }) } as const;
    if (parties.length === 0) return checksWithoutParties(own, scheduling);
    if (scheduling?.['invited'] !== undefined || isReply) return [own];
    const isAnswer = news === 'answers';
    if (isAnswer && !sharesAnswers(parties)) return [];
    const isEnded = !written.has(uid);
    const changed: MeetingCheck = { kind: 'changed', guid, uid, parties, isEnded, isAnswer };
    // Parties may have been removed while the meeting was away.
    return [
      changed,
      ...(isAnswer ? [] : [own]),
      ...(news === 'return' ? [{ kind: 'parties', guid, uid } as const] : []),
    ];
  });
}

/**
 * A copy from an old server's mail knows no local party, so it waits for its organiser's import to link it. If it was
 * away then, it must ask when it returns.
 */
export function checksWithoutParties(own: CheckOf<'copy'>, scheduling: MeetingHeader['scheduling']): MeetingCheck[] {
  return own.isReturned && scheduling !== undefined ? [own] : [];
}

/** The GUIDs among the identities that dav/scheduling/meeting-memory.ts keeps. */
export function localPartiesOf({ scheduling }: Pick<MeetingHeader, 'scheduling'>): string[] {
  return scheduling?.['parties']?.match(/(?<==)[0-9a-f]{32}/g) ?? [];
}

/** Whether the copies of these parties get each other's answers by checks. */
export function sharesAnswers(parties: readonly string[]): boolean {
  const distinct = new Set<string>();
  return parties.every((guid) => distinct.add(guid).size <= limits.partiesWhoSeeAnswers);
}

export class MeetingChecks {
  /** Called inside a change, so it must not start one. Set by the copy's calendar service. */
  onAdded: (() => void) | undefined;
  readonly #port: ChangePort;
  #open: Map<string, MeetingCheck> | undefined;

  constructor(port: ChangePort) {
    this.#port = port;
  }

  /** By id. A check that is recorded again becomes another object. */
  get open(): ReadonlyMap<string, MeetingCheck> {
    const { sending } = this.#port.state().queries;
    this.#open ??= new Map(sending.meetingChecks().map(({ id, value }) => [id, JSON.parse(value)]));
    return this.#open;
  }

  /** Problem('Busy') */
  checkRoomLeft(): void {
    if (this.open.size >= limits.openChecks)
      throw temporaryProblem('Busy', 'Cannot change the meeting: many earlier changes are waiting. Try again later.');
  }

  /** With a `pacer`, it yields between records. */
  async add(checks: readonly MeetingCheck[], pacer?: Pacer): Promise<void> {
    for (let from = 0; from < checks.length; from += limits.checksPerRecord) {
      if (from > 0) await pacer?.step();
      await this.#port.change((state) => {
        const facts = planChecks(state, checks.slice(from, from + limits.checksPerRecord));
        if (facts.length > 0) this.#port.record(facts);
      });
    }
  }

  /** For objects that leave with their calendar. */
  async addForRemoved(folder: Folder, objects: Iterable<NonNullable<Version>>): Promise<void> {
    const writes = [...objects].map((previous) => ({ previous, next: undefined }));
    await this.add(checksAfter(this.#port.state(), folder, { writes }));
  }

  /** Removes finished checks, except those that were recorded again meanwhile. */
  finish(checks: readonly MeetingCheck[]): Promise<void> {
    return this.#port.change(() => {
      const ids = checks.map(checkId).filter((id, at) => this.open.get(id) === checks[at]);
      if (ids.length > 0)
        this.#port.record([{ type: 'MeetingChecksSet', checks: ids.map((id) => ({ id, value: null })) }]);
    });
  }

  note(facts: readonly Fact[]): void {
    for (const fact of facts) {
      if (fact.type !== 'MeetingChecksSet') continue;
      for (const { id, value } of fact.checks) {
        if (value === null) this.#open?.delete(id);
        else this.#open?.set(id, JSON.parse(value));
      }
      if (fact.checks.some(({ value }) => value !== null)) this.onAdded?.();
    }
  }
}
