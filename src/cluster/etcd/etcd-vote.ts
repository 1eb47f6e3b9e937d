/**
 * etcd as the only vote. The register thus moves into and out of etcd as between any two vote sets
 * (quorum/move-votes.ts), and a late host finds out from etcd where it has gone. Single changes are transactions
 * without ballots (etcd-register.ts). The key `vote` holds an acceptor's state, whose accepted value is spread over the
 * register's keys.
 *
 * It also detects a rollback of etcd, in two ways. The version is below one that this host has read. Or etcd has more
 * revisions than its Raft log accounts for: each revision takes an entry, and a restore from a snapshot keeps the
 * revisions but begins a new log. The second needs no memory, so it also stops a host that was off. The host that
 * detects it records that in etcd, and from then on every host's transactions fail. A running host may also see the
 * revision fall (etcd-reader.ts); it deletes the owner key, to the same effect.
 */
import * as v from 'valibot';
import { assert } from '../../base/assert.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { text } from '../../base/wire/schemas.ts';
import { MAX_COMMENT_LENGTH } from '../limits.ts';
import type { EtcdPlace, VoteSet } from '../register/document-records.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { encodeRegisterValue, parseRegisterValue } from '../register/register-value.ts';
import { isSamePlace } from '../register/vote-set.ts';
import {
  type AcceptorIdentity,
  type AcceptorReply,
  type AcceptorRequest,
  asksToWrite,
  NO_BALLOT,
} from '../votes/acceptor.ts';
import { isAcceptorState } from '../votes/acceptor-codec.ts';
import { type AcceptorState, stepAcceptor } from '../votes/acceptor-state.ts';
import { CachedKeys } from './cached-keys.ts';
import type { Etcd, KeyValue, Read, Transaction, TransactionResult } from './etcd.ts';
import { valueIn } from './etcd-reader.ts';
import { LONG_TIMEOUT_MS, MAX_VOTE_ATTEMPTS, REQUEST_TIMEOUT_MS, scaledByDocumentMs } from './limits.ts';
import { changedKeys, HEAD, OWNER, ownerText, parseHead, parseKey, REGISTER } from './register-keys.ts';
import type { RegisterMemory } from './register-memory.ts';

export const VOTE = 'vote';
/** A key that is written to check that etcd still accepts writes. A full etcd still answers reads. */
const PROBE = 'probe';
/**
 * Written before an admission, which compares it. Otherwise an admission into an empty etcd that timed out could still
 * take effect after etcd has been emptied again, and bring an outdated register back.
 */
const ADMITTING = 'admitting';
const EVERYTHING: Read = { prefix: REGISTER, changedAfter: 0 };

const recordSchema = v.object({
  /** The acceptor's state, with an empty accepted value: that value is in the register's keys. */
  state: v.custom<AcceptorState>(isAcceptorState),
  /** The `since` of the EtcdPlace under which this etcd holds the register. */
  since: v.number(),
  /** The Raft index minus the revision, when the vote was admitted. Absent if etcd did not report its status. */
  spareEntries: v.optional(v.number()),
  /** Why this etcd no longer counts. */
  fault: v.optional(text(MAX_COMMENT_LENGTH)),
});

type VoteRecord = v.InferOutput<typeof recordSchema>;

interface Loaded {
  readonly text: string | undefined;
  readonly record: VoteRecord | undefined;
  /** The upper and the lower bound of the Raft index minus the revision, at the time of the read. */
  readonly spareEntries: { readonly now: number; readonly atLeast: number } | undefined;
  readonly version: number;
  /** The version is below one that this host has read before. */
  readonly isBehind: boolean;
  readonly hasOwner: boolean;
}

export class EtcdVote {
  readonly name: string;
  readonly etcd: Etcd;
  readonly #place: EtcdPlace;
  readonly #memory: Pick<RegisterMemory, 'document'>;
  #failedChecks = 0;

  constructor(place: EtcdPlace, etcd: Etcd, memory: Pick<RegisterMemory, 'document'>) {
    this.name = place.name;
    this.etcd = etcd;
    this.#place = place;
    this.#memory = memory;
  }

  get #longTimeoutMs(): number {
    return scaledByDocumentMs(LONG_TIMEOUT_MS, this.#memory.document);
  }

  /**
   * A peek shows no value. Problem('EtcdWentBack' | 'EtcdTaken' | 'EtcdDamaged' | 'AcceptorRace'), or one of the port's
   */
  async ask(request: AcceptorRequest): Promise<AcceptorReply> {
    assert(request.kind !== 'accept', 'etcd is changed by transactions');
    const isCheck = request.kind === 'peek' && !asksToWrite(request);
    for (let attempt = 0; attempt < MAX_VOTE_ATTEMPTS; attempt++) {
      const loaded = await (isCheck ? this.#loadQuickly() : this.#load(this.#longTimeoutMs));
      const reply = await this.#step(loaded, request);
      if (reply !== undefined) return reply;
    }
    throw temporaryProblem('AcceptorRace', 'Cannot change the vote of etcd: other hosts keep changing it. Try again.');
  }

  /** Whether the register of this identity is here, perhaps known by other URLs or credentials. */
  async hasRegister(identity: AcceptorIdentity): Promise<boolean> {
    const loaded = await this.#load(this.#longTimeoutMs);
    const { record } = loaded;
    return isOf(record, identity) && isLive(record) && faultOf(loaded) === undefined;
  }

  /**
   * Replaces whatever of this cluster is here by `document`, under the set that it names. `known`: the newest set
   * that the caller knows, and the newest version. Problem('EtcdTaken' | 'VoteCounts' | 'VotesChanged'), or
   * of the port.
   */
  async rewrite(
    document: RegisterDocument & { readonly votes: VoteSet },
    known: { readonly incarnation: number; readonly version: number },
  ): Promise<void> {
    const identity = { clusterId: document.clusterId, incarnation: document.votes.incarnation };
    const loaded = await this.#load(this.#longTimeoutMs);
    this.#mustBeOurs(loaded.record, identity);
    const state = { identity, promised: NO_BALLOT, accepted: { ballot: NO_BALLOT, value: '' }, set: document.votes };
    const { record } = loaded;
    const isNewest = (record?.state.identity.incarnation ?? 0) <= known.incarnation;
    // etcd may only have been unreachable while the hosts were asked. A rewrite would lose what they have decided
    // since.
    if (isNewest && record && isLive(record) && faultOf(loaded) === undefined && loaded.version >= known.version)
      throw new Problem('VoteCounts', 'Cannot restore the register in etcd: it is intact. There is nothing to do.');
    if (isNewest && (await this.#admit(loaded, state, document))) return;
    throw temporaryProblem(
      'VotesChanged',
      'Cannot restore the register in etcd: another host is restoring it. Check Get-ClusterQuorum.',
    );
  }

  /** Undefined if another host wrote first. */
  async #step(loaded: Loaded, request: AcceptorRequest): Promise<AcceptorReply | undefined> {
    const { record } = loaded;
    this.#mustBeOurs(record, request.identity);
    const { state, reply } = stepAcceptor(record?.state, request);
    if (reply.kind === 'not-admitted' || state === undefined) return reply;
    if (request.kind === 'invite') {
      if (isOf(record, request.identity) && isLive(record)) throw this.#taken('a copy of the present register');
      return (await this.#admit(loaded, state, undefined)) ? reply : undefined;
    }
    await this.#mustNotHaveGoneBack(loaded);
    if (asksToWrite(request)) await this.#transact([], [[PROBE, '']]);
    if (state === record?.state) return reply;
    if (record === undefined || record.state.identity.incarnation === 0) {
      const document = state.accepted && parseRegisterValue(state.accepted.value).document;
      return (await this.#admit(loaded, state, document)) ? reply : undefined;
    }
    const stored = await this.#store(loaded, { ...record, state }, { reads: [EVERYTHING] });
    if (!stored.isAsExpected) return undefined;
    return reply.kind === 'promised' ? { ...reply, accepted: acceptedIn(stored, state) } : reply;
  }

  /** One member that hangs must not hold a check up. After two failures it is more likely that all are slow. */
  async #loadQuickly(): Promise<Loaded> {
    try {
      const loaded = await this.#load(
        this.#failedChecks < 2 ? scaledByDocumentMs(REQUEST_TIMEOUT_MS, this.#memory.document) : this.#longTimeoutMs,
      );
      this.#failedChecks = 0;
      return loaded;
    } catch (error) {
      this.#failedChecks++;
      throw error;
    }
  }

  /** The status is read first, so that the revision is not older than the Raft index. */
  async #load(timeoutMs: number): Promise<Loaded> {
    const keptVersion = this.#memory.document?.version ?? 0;
    const status = await this.etcd.status(timeoutMs);
    const reads = [{ key: VOTE }, { key: HEAD }, { key: OWNER }];
    const { found, revision } = await this.etcd.transact({ expected: [], writes: [], reads, otherwise: [] }, timeoutMs);
    const stored = found.find(({ key }) => key === VOTE);
    const head = valueIn(found, HEAD);
    const version = head === undefined ? 0 : parseHead(head).version;
    // The status of a member that lags would understate the spare entries.
    const isTelling = status !== undefined && status.revision >= (stored?.revision ?? 0);
    return {
      text: stored?.value,
      record: stored && parseKey(VOTE, stored.value, recordSchema),
      spareEntries: status && {
        now: isTelling ? status.raftIndex - status.revision : Number.POSITIVE_INFINITY,
        atLeast: status.raftIndex - revision,
      },
      version,
      isBehind: version < keptVersion,
      hasOwner: valueIn(found, OWNER) !== undefined,
    };
  }

  /** Admits etcd as a vote, with `document` as its only content. */
  async #admit(loaded: Loaded, state: AcceptorState, document: RegisterDocument | undefined): Promise<boolean> {
    const written =
      document === undefined ? [] : new CachedKeys().writesOf(changedKeys(undefined, document), document.version);
    const marker: KeyValue = [ADMITTING, `${ownerText(state.identity)} ${document?.version ?? 0}`];
    const { found } = await this.#transact([], [marker], [EVERYTHING]);
    const writes = new Map<string, string | undefined>([
      [ADMITTING, undefined],
      ...found.map(({ key }): KeyValue => [key, undefined]),
      ...written,
    ]);
    const accepted = state.accepted && { ballot: state.accepted.ballot, value: '' };
    const record = {
      state: { ...state, accepted },
      since: this.#place.since,
      spareEntries: loaded.spareEntries?.atLeast,
    };
    return (await this.#store(loaded, record, { writes: [...writes], expected: [marker] })).isAsExpected;
  }

  #store(loaded: Loaded, record: VoteRecord, { expected = [], writes = [], reads }: Partial<Transaction> = {}) {
    const owner = record.fault === undefined && isLive(record) ? ownerText(record.state.identity) : undefined;
    return this.#transact(
      [[VOTE, loaded.text], ...expected],
      [[VOTE, JSON.stringify(record)], [OWNER, owner], ...writes],
      reads,
    );
  }

  #transact(expected: readonly KeyValue[], writes: readonly KeyValue[], reads: readonly Read[] = []) {
    return this.etcd.transact({ expected, writes, reads, otherwise: [] }, this.#longTimeoutMs);
  }

  async #mustNotHaveGoneBack(loaded: Loaded): Promise<void> {
    const fault = faultOf(loaded);
    if (fault === undefined || loaded.record === undefined) return;
    if (loaded.record.fault === undefined) await this.#store(loaded, { ...loaded.record, fault });
    throw new Problem(
      'EtcdWentBack',
      `Cannot use the register in etcd: ${fault}, and may lack decisions. Start every node, then run Restore-ClusterVote etcd.`,
    );
  }

  #mustBeOurs(record: VoteRecord | undefined, { clusterId }: AcceptorIdentity): void {
    if (record !== undefined && record.state.identity.clusterId !== clusterId) throw this.#taken('another cluster');
  }

  #taken(by: string): Problem {
    const state = `the prefix ${this.#place.etcd.prefix} holds ${by}`;
    return new Problem('EtcdTaken', `Cannot use etcd: ${state}. Check the URLs, or choose another prefix.`);
  }
}

function isOf(record: VoteRecord | undefined, identity: AcceptorIdentity): record is VoteRecord {
  return record !== undefined && ownerText(record.state.identity) === ownerText(identity);
}

/** Whether this etcd is the vote of its set: it is not merely invited, and the register has not left it. */
function isLive({ state: { identity, set }, since }: VoteRecord): boolean {
  const isThis = (place: VoteSet['places'][number]) => place.kind === 'etcd' && isSamePlace(place, { ...place, since });
  return identity.incarnation > 0 && (set?.places.some(isThis) ?? true);
}

function faultOf({ record, spareEntries, isBehind, hasOwner }: Loaded): string | undefined {
  if (record === undefined || record.fault !== undefined) return record?.fault;
  if ((spareEntries?.now ?? Number.POSITIVE_INFINITY) < (record.spareEntries ?? Number.NEGATIVE_INFINITY))
    return 'etcd was restored from a snapshot';
  return (isBehind || !hasOwner) && isLive(record) ? 'etcd has gone back to an earlier state' : undefined;
}

function acceptedIn({ found, revision }: TransactionResult, state: AcceptorState): AcceptorState['accepted'] {
  const keys = new CachedKeys();
  keys.takeAll(found, revision);
  const { document } = keys;
  const ballot = state.accepted?.ballot ?? NO_BALLOT;
  return document && { ballot, value: encodeRegisterValue({ document, writes: {} }) };
}
