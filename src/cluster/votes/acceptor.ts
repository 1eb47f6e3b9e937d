/**
 * The port of one vote. An acceptor durably stores its cluster, the highest ballot that it has promised, and the value
 * that it last accepted with its ballot. Anything that can store a few KiB and replace them atomically can vote: a
 * node's disk, a file share without a process, a witness process, a quorum disk.
 *
 * All kinds handle the same requests with the same pure function (acceptor-state.ts). An implementation is an `ask`
 * method that loads, steps, stores and only then responds. `AskedAcceptor` builds the port on it.
 *
 * Identity (C10). Requests name the cluster and the incarnation of its set of acceptors, which is raised whenever a
 * vote is admitted again. An acceptor without stored identity (a new disk, an emptied share), of another cluster, or of
 * an older incarnation (an old backup) has no vote, and nothing but an administrator's explicit act gives it one.
 */
import { Problem } from '../../base/problem.ts';
import type { VoteSet } from '../register/document-records.ts';

/** Totally ordered by counter, then by proposer; a proposer's name is unique to one run of one process. */
export interface Ballot {
  readonly counter: number;
  readonly proposer: string;
}

export interface AcceptorIdentity {
  readonly clusterId: string;
  /** The incarnation of the vote set: 1 at formation, raised by every change; 0 in a vote that is only invited. */
  readonly incarnation: number;
}

/** `value` is the register's text; acceptors do not look into it. */
export interface Accepted {
  readonly ballot: Ballot;
  readonly value: string;
}

/** Makes an invited vote a member of `set`. */
export interface Arrival {
  readonly set: VoteSet;
  readonly invitation: string;
}

/**
 * Makes an accept also promise `nextBallot(ballot)` (V5). `start` follows a prepare. `continue` uses the promise of the
 * previous accept, and is refused unless the vote still holds exactly that promise.
 */
export type Chain = 'start' | 'continue';

export type AcceptorRequest = { readonly identity: AcceptorIdentity } & (
  | { readonly kind: 'prepare'; readonly ballot: Ballot }
  | { readonly kind: 'accept'; readonly ballot: Ballot; readonly value: string; readonly chain?: Chain }
  /** With `writes` the vote first rewrites its state, because a readable disk may refuse writes. */
  | { readonly kind: 'peek'; readonly writes?: boolean }
  /** Writes the first state of a vote that an administrator has declared new. */
  | ({
      readonly kind: 'initialise';
      readonly promised: Ballot;
      readonly accepted: Accepted | undefined;
    } & Partial<Arrival>)
  /** Moves an older vote to `identity`, and promises `ballot`. With `invitation`, only the vote that holds it moves. */
  | {
      readonly kind: 'advance';
      readonly ballot: Ballot;
      readonly set: VoteSet;
      readonly invitation?: string | undefined;
    }
  /**
   * On an administrator's command, prepares a vote that is in no set up to `identity` for the next set. It erases the
   * vote's state.
   */
  | { readonly kind: 'invite'; readonly invitation: string }
  /**
   * Makes the vote the only one of `set` (quorum/forced-set.ts). Only its own host can request this: it has no message.
   */
  | { readonly kind: 'force'; readonly set: VoteSet; readonly value: string }
);

export type AcceptorReply =
  | { readonly kind: 'promised'; readonly accepted: Accepted | undefined }
  /** `isChained`: the vote has also promised the next ballot. */
  | { readonly kind: 'accepted'; readonly isChained?: boolean }
  | { readonly kind: 'refused'; readonly promised: Ballot }
  | { readonly kind: 'state'; readonly promised: Ballot; readonly accepted: Accepted | undefined }
  | { readonly kind: 'initialised' }
  /** `incarnation` and `set` are those of the vote's state, if that belongs to this cluster. */
  | {
      readonly kind: 'not-admitted';
      readonly why: NotAdmittedReason;
      readonly incarnation?: number;
      readonly set?: VoteSet | undefined;
    };

export type NotAdmittedReason = 'empty' | 'other-cluster' | 'older-incarnation' | 'newer-incarnation' | 'not-empty';

export type PrepareReply = Extract<AcceptorReply, { kind: 'promised' | 'refused' }>;
export type AcceptReply = Extract<AcceptorReply, { kind: 'accepted' | 'refused' }>;
export type PeekReply = Extract<AcceptorReply, { kind: 'state' }>;

/** Every call may fail or never return; callers bound it. A failed call may still have happened. */
export interface Acceptor {
  readonly name: string;
  prepare(ballot: Ballot): Promise<PrepareReply>;
  accept(ballot: Ballot, value: string, chain?: Chain): Promise<AcceptReply>;
  peek(how?: { readonly writes: boolean }): Promise<PeekReply>;
  initialise(promised: Ballot, accepted: Accepted | undefined, arrival?: Arrival): Promise<void>;
  /** Returns `promised` if the vote now has this acceptor's identity, that of `set`, and has promised `ballot`. */
  advance(ballot: Ballot, set: VoteSet, invitation?: string): Promise<PrepareReply>;
  invite(invitation: string): Promise<void>;
}

/** Whether the unchanged state must be written. A version that does not know `writes` only reads. */
export function asksToWrite(request: AcceptorRequest): boolean {
  return request.kind === 'peek' && request.writes === true;
}

export type AskAcceptor = (request: AcceptorRequest) => Promise<AcceptorReply>;

export const NO_BALLOT: Ballot = { counter: 0, proposer: '' };

/** Negative, zero or positive, like a comparison function. Proposers compare by code unit: the same on every host. */
export function compareBallots(left: Ballot, right: Ballot): number {
  if (left.counter !== right.counter) return left.counter - right.counter;
  if (left.proposer === right.proposer) return 0;
  return left.proposer < right.proposer ? -1 : 1;
}

export function nextBallot({ counter, proposer }: Ballot): Ballot {
  return { counter: counter + 1, proposer };
}

export function highestAccepted(accepted: readonly (Accepted | undefined)[]): Accepted | undefined {
  let highest: Accepted | undefined;
  for (const candidate of accepted) {
    if (candidate === undefined) continue;
    if (highest === undefined || compareBallots(candidate.ballot, highest.ballot) > 0) highest = candidate;
  }
  return highest;
}

/** The port over one `ask`. A vote that is not admitted throws Problem('AcceptorNotAdmitted'). */
export abstract class AskedAcceptor implements Acceptor {
  readonly name: string;
  readonly #identity: AcceptorIdentity;

  constructor(name: string, identity: AcceptorIdentity) {
    this.name = name;
    this.#identity = identity;
  }

  /** Loads, steps, stores, responds. It is public for servers that forward requests, each with its own identity. */
  abstract ask(request: AcceptorRequest): Promise<AcceptorReply>;

  prepare(ballot: Ballot): Promise<PrepareReply> {
    return this.#call({ kind: 'prepare', identity: this.#identity, ballot }, 'promised', 'refused');
  }

  accept(ballot: Ballot, value: string, chain?: Chain): Promise<AcceptReply> {
    const request = { kind: 'accept', identity: this.#identity, ballot, value, ...(chain && { chain }) } as const;
    return this.#call(request, 'accepted', 'refused');
  }

  peek(how: { readonly writes?: boolean } = {}): Promise<PeekReply> {
    return this.#call({ kind: 'peek', identity: this.#identity, ...how }, 'state');
  }

  advance(ballot: Ballot, set: VoteSet, invitation?: string): Promise<PrepareReply> {
    return this.#call({ kind: 'advance', identity: this.#identity, ballot, set, invitation }, 'promised', 'refused');
  }

  async initialise(promised: Ballot, accepted: Accepted | undefined, arrival?: Arrival): Promise<void> {
    await this.#call({ kind: 'initialise', identity: this.#identity, promised, accepted, ...arrival }, 'initialised');
  }

  async invite(invitation: string): Promise<void> {
    await this.#call({ kind: 'invite', identity: this.#identity, invitation }, 'initialised');
  }

  async #call<K extends AcceptorReply['kind']>(
    request: AcceptorRequest,
    ...expected: K[]
  ): Promise<Extract<AcceptorReply, { kind: K }>> {
    const reply = await this.ask(request);
    if (reply.kind === 'not-admitted') throw notAdmitted(this.name, reply.why);
    if (isOneOf(reply, expected)) return reply;
    throw new Problem(
      'AcceptorReplyInvalid',
      `Cannot use acceptor ${this.name}: it answered ${reply.kind}. Check its version.`,
    );
  }
}

function isOneOf<K extends AcceptorReply['kind']>(
  reply: AcceptorReply,
  kinds: readonly K[],
): reply is Extract<AcceptorReply, { kind: K }> {
  return (kinds as readonly string[]).includes(reply.kind);
}

class FunctionAcceptor extends AskedAcceptor {
  readonly #ask: AskAcceptor;

  constructor(name: string, identity: AcceptorIdentity, ask: AskAcceptor) {
    super(name, identity);
    this.#ask = ask;
  }

  ask(request: AcceptorRequest): Promise<AcceptorReply> {
    return this.#ask(request);
  }
}

/** For an `ask` function, such as a connection to another host's vote. */
export function acceptorFrom(name: string, identity: AcceptorIdentity, ask: AskAcceptor): Acceptor {
  return new FunctionAcceptor(name, identity, ask);
}

const states: Record<NotAdmittedReason, string> = {
  empty: 'it holds no state',
  'other-cluster': 'it belongs to another cluster',
  'older-incarnation': 'its state is older than the set of acceptors',
  'newer-incarnation': 'the set of acceptors has changed since this host learned it',
  'not-empty': 'it already holds a state',
};

export function notAdmitted(name: string, why: NotAdmittedReason): Problem {
  const next =
    why === 'newer-incarnation' ? 'This host is fetching the new set' : `Restore-ClusterVote ${name} restores it`;
  return new Problem('AcceptorNotAdmitted', `Cannot count the vote of ${name}: ${states[why]}. ${next}.`);
}
