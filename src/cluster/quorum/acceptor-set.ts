/**
 * One host's register over the vote set with the newest incarnation that the host knows.
 *
 * A change of the set needs no announcement. An acceptor that has advanced refuses older requests and reports its set,
 * and the host then opens a new register over that set. `onLearned` lets the host store it, in case all acceptors that
 * it knew are gone at its next start. The old register object is never reused, because it may hold promises of a lost
 * vote. Its pending calls end by themselves, since a majority of its acceptors refuses them.
 *
 * A change (vote-set.ts) is decided in the register and carried out (move-votes.ts) by the host that got the command
 * or, if that one dies, by any host that uses the register. An etcd set has its own kind of register
 * (etcd/etcd-register.ts).
 */

import { withDeadline } from '../../base/async/timeout.ts';
import { scaledMs } from '../../base/async/timeout-scale.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import type { Random } from '../../base/random.ts';
import { EtcdRegister } from '../etcd/etcd-register.ts';
import type { Announcements } from '../heartbeat/announcements.ts';
import { MAX_ACCEPTORS } from '../limits.ts';
import { askRegister } from '../register/change-register.ts';
import type { AcceptorPlace, EtcdPlace, VoteSet } from '../register/document-records.ts';
import type {
  ChangeOptions,
  ChangeOutcome,
  Decide,
  PeekedDocument,
  PeekOptions,
  Register,
} from '../register/register.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import {
  areSamePlaces,
  decideVotes,
  isSamePlace,
  majorityOf,
  noteArrivals,
  stepTowards,
  type VoteChange,
} from '../register/vote-set.ts';
import { type Acceptor, type AcceptorReply, type AskAcceptor, acceptorFrom } from '../votes/acceptor.ts';
import { ETCD_NAME, etcdAmong, pathOf } from '../votes/acceptor-places.ts';
import { CasPaxosRegister } from '../votes/caspaxos-register.ts';
import type { ComparisonRules } from '../votes/vote-comparison.ts';
import { type EtcdAccess, EtcdVotes } from './etcd-votes.ts';
import { type ForcedDocument, forceRequest } from './forced-set.ts';
import { moveVotes } from './move-votes.ts';
import { OutdatedVotes } from './outdated-votes.ts';

const RESPONSE_TIMEOUT_MS = 3_000;
const RUN_ID_BYTES = 8;
/** The pause between two background attempts to complete a set. */
const COMPLETE_PAUSE_MS = 1_000;
const HOW_TO_EMPTY =
  'Stop its host, remove the file "acceptor" from the folder "acceptor" there (for the share: all files), start the host, and try again';

/** One acceptor, without an incarnation: each request names its own. */
export interface Vote {
  readonly name: string;
  readonly ask: AskAcceptor;
}

/** A vote of the cluster's first set knows only the incarnation and the places. */
export type KnownSet = Pick<VoteSet, 'incarnation' | 'places'> & Partial<VoteSet>;

export interface AcceptorSetOptions {
  readonly clusterId: string;
  /** The set that the cluster was formed with, or the last one passed to `onLearned`. */
  readonly first: KnownSet;
  readonly openVote: (place: Exclude<AcceptorPlace, EtcdPlace>) => Vote;
  /** If absent, etcd is never among the votes. */
  readonly etcd?: EtcdAccess | undefined;
  readonly onLearned?: (set: KnownSet) => void;
  /** As in CasPaxosOptions. */
  readonly proposer: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly rules?: ComparisonRules | undefined;
  readonly announcements?: Announcements | undefined;
}

/** A vote of the present set that is admitted again, and the incarnation at which it was found. */
interface Renewed {
  readonly name: string;
  readonly incarnation: number;
}

interface Present {
  readonly set: KnownSet;
  readonly acceptors: readonly Acceptor[];
  readonly register: Register;
  readonly outdated?: OutdatedVotes;
}

export class AcceptorSet implements Register {
  readonly #options: AcceptorSetOptions;
  readonly #votes = new Map<string, Vote>();
  readonly #etcd: EtcdVotes;
  #present: Present;
  #completing: Promise<void> | undefined;
  #completeAfterMs = Number.NEGATIVE_INFINITY;

  constructor(options: AcceptorSetOptions) {
    this.#options = options;
    this.#etcd = new EtcdVotes(options.etcd, options.clock);
    this.#present = this.#openAt(options.first);
  }

  get acceptors(): readonly Acceptor[] {
    return this.#present.acceptors;
  }

  get places(): readonly AcceptorPlace[] {
    return this.#present.set.places;
  }

  get incarnation(): number {
    return this.#present.set.incarnation;
  }

  /** Retries once if the set turned out to be outdated, and nothing was written or the change is a renewal. */
  async change(decide: Decide, options: ChangeOptions): Promise<ChangeOutcome> {
    const used = this.#present;
    const outcome = await used.register.change(decide, options);
    // A renewal without a prepare (V5) learns of the new set only when it writes. Making it twice does no harm.
    const isRepeatable = outcome.kind === 'unavailable' || (outcome.kind === 'unknown' && options.isRenewal === true);
    const again =
      isRepeatable && used !== this.#present ? await this.#present.register.change(decide, options) : outcome;
    const last = again.kind === 'unavailable' && outcome.kind === 'unknown' ? outcome : again;
    this.#completeIfPending(last);
    if (last.kind === 'changed') this.#present.outdated?.noteDecided(last.document);
    return last;
  }

  async peek(options: PeekOptions): Promise<PeekedDocument | undefined> {
    const used = this.#present;
    const peeked = await used.register.peek(options);
    if (peeked !== undefined) return peeked;
    // A host that serves nothing only peeks, yet it must complete a set whose proposer died before doing so.
    this.#completeWhatWasBegun();
    // Only etcd would report that the register has left it, and it may have been switched off since.
    if (etcdAmong(this.places) !== undefined) void this.askAround(this.#etcd.nextToAsk());
    return used === this.#present ? undefined : this.#present.register.peek(options);
  }

  /** Before the lift: this host has seen the vote go back, and does not count it until it is admitted again. */
  isExcluded(name: string): boolean {
    const { register } = this.#present;
    return register instanceof CasPaxosRegister && register.isExcluded(name);
  }

  /**
   * Admits the empty or outdated acceptor `name` again. A majority of the others must respond. Problem('CannotAdmit' |
   * 'VotesNotMoved' | 'AcceptorOutbid' | 'NoQuorum' | 'VotesChanged')
   */
  async admit(name: string): Promise<void> {
    await this.#readDocument();
    const newcomer = this.places.find((place) => place.name === name);
    if (newcomer === undefined) throw cannotAdmit(name, 'there is no such acceptor');
    await this.#changeTo(this.places, { name, incarnation: await this.#lostIncarnation(newcomer) });
  }

  /**
   * Replaces, adds or removes votes, in as many steps as needed. If interrupted, it leaves an intermediate set and may
   * be repeated. Problem('VotesSame' | 'CannotAdmit' | 'VotesNotMoved' | 'AcceptorOutbid' | 'NoQuorum' |
   * 'VotesChanged')
   */
  async changePlaces(wanted: readonly AcceptorPlace[]): Promise<void> {
    await this.#readDocument();
    const target = await this.#etcd.placed(wanted, this.#present.set, this.#options.clusterId);
    if (areSamePlaces(target, this.places)) {
      throw new Problem('VotesSame', 'Cannot change the set of votes: it is the current set. There is nothing to do.');
    }
    for (let step = 0; step < MAX_ACCEPTORS && !areSamePlaces(target, this.places); step++) {
      await this.#changeTo(stepTowards(target, this.places), undefined);
    }
  }

  /**
   * Writes the register into an etcd that has lost it or gone back. `kept`: the newest document that any node has
   * (etcd/register-memory.ts). Problem('CannotAdmit'), or of EtcdVote.rewrite.
   */
  async restoreEtcd(kept: RegisterDocument | undefined): Promise<void> {
    const { set } = this.#present;
    // A move out of etcd may have been carried out without any node knowing.
    await this.askAround(kept?.votes?.places.filter(({ kind }) => kind !== 'etcd') ?? []);
    if (set !== this.#present.set)
      throw cannotAdmit(ETCD_NAME, 'the set of votes has changed. Check Get-ClusterQuorum');
    this.#learn(await this.#etcd.restore(set, kept));
  }

  /** On the host whose vote is the only one of `document` (forced-set.ts). Problem('VotesChanged') */
  async force(document: ForcedDocument): Promise<void> {
    const { places } = document.votes;
    const replies = await Promise.all(places.map((place) => this.#ask(place, forceRequest(document))));
    await this.askAround(places);
    if (replies.every(({ kind }) => kind === 'initialised')) return;
    throw temporaryProblem(
      'VotesChanged',
      'Cannot force the quorum: the votes have just changed. See Get-ClusterQuorum.',
    );
  }

  /** Ends the watches on etcd. */
  close(): void {
    const { register } = this.#present;
    if (register instanceof EtcdRegister) register.close();
  }

  // ── a change of the set ──────────────────────────────────────────────────────────────────────────────────────────

  async #changeTo(places: readonly AcceptorPlace[], renewed: Renewed | undefined): Promise<void> {
    const present = this.#present.set;
    const newcomers = places.filter(
      (place) => place.name === renewed?.name || !present.places.some((other) => isSamePlace(other, place)),
    );
    await this.#mustHaveMajority(places, newcomers);
    const invitations = await this.#invite(newcomers, renewed?.incarnation ?? present.incarnation);
    const change = { present, places, invitations };
    const outcome = await askRegister(
      this.#present.register,
      this.#options.clock,
      (document) => document && decideVotes(document, change),
    );
    const decided = outcome.kind === 'changed' ? outcome.document.votes : this.#learnedResultOf(change);
    if (decided === undefined || Object.entries(invitations).some(([name, text]) => decided.awaited[name] !== text)) {
      throw temporaryProblem(
        'VotesChanged',
        'Cannot change the set of votes: another change is in progress, or the register does not answer. Check Get-ClusterQuorum, and try again.',
      );
    }
    await this.#complete(decided, false);
  }

  /**
   * Another host may find the change on one vote and carry it out, while this one still retries. The votes then refuse
   * the retry, and report the new set.
   */
  #learnedResultOf({ present, places }: VoteChange): VoteSet | undefined {
    const { set } = this.#present;
    const isResult = set.incarnation === present.incarnation + 1 && areSamePlaces(set.places, places);
    return isResult && isWhole(set) ? set : undefined;
  }

  /** Checked before anything is decided, because afterwards even going back needs that majority. */
  async #mustHaveMajority(places: readonly AcceptorPlace[], newcomers: readonly AcceptorPlace[]): Promise<void> {
    const kept = places.filter((place) => !newcomers.includes(place));
    const votes = await Promise.all(kept.map((place) => this.#doesVote(place)));
    const count = newcomers.length + votes.filter(Boolean).length;
    const needed = majorityOf(places.length);
    if (count >= needed) return;
    throw temporaryProblem(
      'VotesNotMoved',
      `Cannot change the set of votes: ${count} of its ${places.length} votes would answer now, ${needed} are needed. Bring the others back first.`,
    );
  }

  async #doesVote(place: AcceptorPlace): Promise<boolean> {
    try {
      return (await this.#peekRaw(place)).kind === 'state';
    } catch (error) {
      if (error instanceof Error) return false;
      throw error;
    }
  }

  /**
   * `overwritten` is the highest incarnation whose state may be erased. A vote of the present set may have come back
   * since it was found lost. It has then voted, and keeps its state.
   */
  async #invite(newcomers: readonly AcceptorPlace[], overwritten: number): Promise<Record<string, string>> {
    const invitations: Record<string, string> = {};
    for (const place of newcomers) {
      const invitation = `invitation-${this.#runId()}`;
      try {
        await this.#acceptor(place, overwritten).invite(invitation);
      } catch (error) {
        throw cannotAdmit(place.name, `it does not take part (${messageOf(error)}). Bring it up first`, error);
      }
      invitations[place.name] = invitation;
    }
    return invitations;
  }

  /** Afterwards this host uses `set`, and the arrivals are recorded. Only one call may run at a time. */
  async #complete(set: VoteSet, isInForce: boolean): Promise<void> {
    const move = {
      set,
      open: (place: AcceptorPlace) => this.#acceptor(place, set.incarnation),
      proposer: `move-${this.#options.proposer}#${this.#runId()}`,
      clock: this.#options.clock,
    };
    const arrived = await moveVotes({ ...move, isInForce }).catch((error: unknown) => {
      // If votes of the old set are gone, a majority of the new set is enough (vote-set.ts, `isCloseTo`).
      if (isInForce || !isProblem(error, 'VotesNotMoved')) throw error;
      return moveVotes({ ...move, isInForce: true });
    });
    this.#learn(set);
    if (arrived.length === 0) return;
    await askRegister(
      this.#present.register,
      this.#options.clock,
      (document) => document && noteArrivals(document, set.incarnation, arrived),
    );
  }

  /** Completes a change that was decided but not finished, as the document or the lack of a majority shows. */
  #completeIfPending(outcome: ChangeOutcome): void {
    const { set } = this.#present;
    const decided = 'document' in outcome ? outcome.document?.votes : undefined;
    if (decided !== undefined && Object.keys(decided.awaited).length > 0 && decided.incarnation >= set.incarnation) {
      this.#startCompleting(decided, decided.incarnation === set.incarnation);
    } else if (outcome.kind === 'unavailable') this.#completeWhatWasBegun();
  }

  #completeWhatWasBegun(): void {
    const { set, register } = this.#present;
    // An etcd that has worked has arrived in the set. Further requests would not help it while it struggles.
    if (isWhole(set) && !(register instanceof EtcdRegister && register.hasWorked)) this.#startCompleting(set, false);
  }

  #startCompleting(set: VoteSet, isInForce: boolean): void {
    const { clock, logger } = this.#options;
    if (this.#completing !== undefined || clock.monotonicMs() < this.#completeAfterMs) return;
    this.#completing = this.#complete(set, isInForce)
      .catch((error: unknown) => {
        if (!isProblem(error)) throw error;
        logger.info(
          { incarnation: set.incarnation, reason: error.message },
          'the set of acceptors is not complete yet',
        );
      })
      .finally(() => {
        this.#completing = undefined;
        this.#completeAfterMs = clock.monotonicMs() + COMPLETE_PAUSE_MS;
      });
  }

  // ── what this host knows ─────────────────────────────────────────────────────────────────────────────────────────

  #openAt(set: KnownSet): Present {
    const acceptors = set.places.map((place) => this.#acceptor(place, set.incarnation));
    const etcd = etcdAmong(set.places);
    if (etcd === undefined) {
      const isReplaced = (): boolean => this.#present.set !== set;
      const outdated = new OutdatedVotes({ ...this.#options, admit: (name) => this.admit(name) });
      return { set, acceptors, outdated, register: new CasPaxosRegister({ ...this.#options, acceptors, isReplaced }) };
    }
    const identity = { clusterId: this.#options.clusterId, incarnation: set.incarnation };
    const check = () => this.#acceptor(etcd, set.incarnation).peek();
    return {
      set,
      acceptors,
      register: new EtcdRegister({ ...this.#options, ...this.#etcd.at(etcd), identity, check }),
    };
  }

  /** Finds out whether one of these votes knows a newer set. Votes that do not respond are ignored. */
  async askAround(places: readonly AcceptorPlace[]): Promise<void> {
    const { incarnation } = this.#present.set;
    await Promise.allSettled(places.map((place) => this.#acceptor(place, incarnation).peek()));
  }

  #acceptor(place: AcceptorPlace, incarnation: number): Acceptor {
    return acceptorFrom(place.name, { clusterId: this.#options.clusterId, incarnation }, async (request) => {
      const reply = await this.#ask(place, request);
      if (reply.kind === 'not-admitted') this.#learnFrom(reply);
      if (request.kind === 'prepare' && incarnation === this.#present.set.incarnation)
        this.#present.outdated?.noteReply(place.name, reply);
      return reply;
    });
  }

  /** An invited vote belongs to no set, but still reports the last one that it knew. */
  #learnFrom(refusal: Extract<AcceptorReply, { kind: 'not-admitted' }>): void {
    const { why, incarnation = 0, set } = refusal;
    if (set !== undefined) this.#learn(set);
    else if (why === 'newer-incarnation') this.#learn({ places: this.places, incarnation });
  }

  #learn(set: KnownSet): void {
    if (set.incarnation <= this.#present.set.incarnation) return;
    const names = set.places.map((place) => place.name).join(', ');
    this.#options.logger.info({ incarnation: set.incarnation, acceptors: names }, 'the set of acceptors has changed');
    this.close();
    this.#present = this.#openAt(set);
    this.#options.onLearned?.(set);
  }

  /** There is one object per place, because it serialises that vote's requests. */
  #voteAt(place: AcceptorPlace): Vote {
    if (place.kind === 'etcd') return this.#etcd.at(place).vote;
    const key = JSON.stringify([place.kind, place.name, pathOf(place)]);
    const vote = this.#votes.get(key) ?? this.#options.openVote(place);
    this.#votes.set(key, vote);
    return vote;
  }

  #ask(place: AcceptorPlace, request: Parameters<AskAcceptor>[0]): Promise<AcceptorReply> {
    const { clock } = this.#options;
    const response = this.#voteAt(place).ask(request);
    const deadlineMs = clock.monotonicMs() + scaledMs(clock, RESPONSE_TIMEOUT_MS);
    return withDeadline(clock, deadlineMs, `ask ${place.name}`, response);
  }

  #peekRaw(place: AcceptorPlace): Promise<AcceptorReply> {
    const identity = { clusterId: this.#options.clusterId, incarnation: this.#present.set.incarnation };
    return this.#ask(place, { kind: 'peek', identity });
  }

  /** Afterwards the present set is the one in force, and complete enough to decide. */
  async #readDocument(): Promise<RegisterDocument> {
    const outcome = await askRegister(this, this.#options.clock, () => undefined);
    await this.#completing;
    if (outcome.kind === 'unchanged' && outcome.document !== undefined) return outcome.document;
    const said = 'reason' in outcome ? ` (${outcome.reason})` : '';
    throw temporaryProblem(
      'NoQuorum',
      `Cannot change the set of votes: no majority of the current set answers${said}. Get-ClusterQuorum shows which votes are missing, and what to do.`,
    );
  }

  /** The incarnation of a vote that does not count; 0 if it is empty. */
  async #lostIncarnation(place: AcceptorPlace): Promise<number> {
    const { name } = place;
    const [{ incarnation }, isExcluded] = [this.#present.set, this.isExcluded(name)];
    const reply = await this.#peekRaw(place).catch((error: unknown) => {
      if (isProblem(error, 'AcceptorDamaged')) throw cannotAdmit(name, `its state is damaged. ${HOW_TO_EMPTY}`, error);
      throw cannotAdmit(name, `it does not answer (${messageOf(error)}). Bring it back first`, error);
    });
    if (reply.kind !== 'not-admitted') {
      if (isExcluded) return incarnation;
      throw cannotAdmit(name, 'it already has one. There is nothing to do');
    }
    if (reply.why === 'empty' || reply.why === 'older-incarnation') return reply.incarnation ?? 0;
    if (reply.why === 'other-cluster') throw cannotAdmit(name, `it belongs to another cluster. ${HOW_TO_EMPTY}`);
    throw cannotAdmit(name, 'the set of votes has changed. Check Get-ClusterQuorum');
  }

  #runId(): string {
    return this.#options.random.bytes(RUN_ID_BYTES).toString('hex');
  }
}

function isWhole(set: KnownSet): set is VoteSet {
  return set.previous !== undefined && set.awaited !== undefined && Object.keys(set.awaited).length > 0;
}

function cannotAdmit(name: string, state: string, cause?: unknown): Problem {
  return new Problem('CannotAdmit', `Cannot give ${name} a vote: ${state}.`, { cause });
}
