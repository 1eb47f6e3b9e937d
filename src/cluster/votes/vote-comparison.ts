/**
 * The pure rules by which the register survives rolled-back votes (V1 to V3 in docs/internals/failover-protocol.md).
 *
 * Paxos assumes that a vote never forgets. If one does, a decision may survive on a single vote, and a majority without
 * that vote misses it. So a proposer in doubt awaits all votes. If one stays silent the proposer continues unverified,
 * on a new *branch*: its ballots skip ahead, and the value names the absent votes. When these return, the branches in
 * their values show whether they hold decisions that were abandoned.
 */
import { MAX_BALLOT_COUNTER, MAX_REGISTER_BRANCHES } from '../limits.ts';
import type { Branch, RegisterValue } from '../register/register-value.ts';
import { majorityOf } from '../register/vote-set.ts';
import { type Ballot, compareBallots } from './acceptor.ts';

export interface HeldValue {
  /** The vote that has accepted it. Undefined for a decision that the proposer remembers. */
  readonly vote: string | undefined;
  readonly ballot: Ballot;
  readonly value: RegisterValue;
}

export interface VoteResponse {
  readonly vote: string;
  readonly isTrusted: boolean;
  /** Undefined if it has accepted nothing. */
  readonly value: RegisterValue | undefined;
}

/** Concurrent writers leave votes this many versions apart. A vote that is further behind has missed decisions. */
const VERSIONS_IN_FLIGHT = 2;
/** Four days of lease renewals. */
const BALLOT_SKIP = 2 ** 20;
const BALLOTS_PER_MS = 16;

/**
 * V1: whether these responses include every decision, even if one vote was rolled back. A single vote has nothing to be
 * compared with.
 */
export function isConclusive(responses: readonly VoteResponse[], voteCount: number): boolean {
  if (responses.length === voteCount && voteCount > 1) return true;
  const versionOf = ({ value }: VoteResponse): number => value?.document.version ?? 0;
  const newest = Math.max(...responses.map(versionOf));
  const absent = responses.flatMap(({ value }) => value?.absent ?? []);
  const reliable = responses.filter(
    (response) =>
      response.isTrusted && !absent.includes(response.vote) && newest - versionOf(response) <= VERSIONS_IN_FLIGHT,
  );
  return reliable.length >= majorityOf(voteCount);
}

/**
 * V2: a ballot counter above those that an absent vote may have seen. A fixed distance is not enough, because the
 * abandoned branch may have skipped too, so the wall clock sets a floor. A wrong clock cannot use the counters up.
 * Soon after another skip the floor is too low. The distance then varies with the time, because the counter becomes the
 * id of the branch, and two branches from one snapshot must not share it.
 */
export function skipAhead(counter: number, wallMs: number): number {
  const nowMs = Math.max(0, Math.floor(wallMs));
  const floor = Math.min(nowMs * BALLOTS_PER_MS, MAX_BALLOT_COUNTER / 2);
  return Math.max(counter + BALLOT_SKIP + (nowMs % BALLOT_SKIP), floor);
}

/**
 * V3: the value to continue from. It has the highest ballot, among those on the branches that a majority is on. Without
 * a rollback this is still Paxos, which allows any majority of the promises to be used.
 */
export function newestValue(held: readonly HeldValue[], voteCount: number): HeldValue | undefined {
  const holders = (branch: Branch): number =>
    held.filter(({ vote, value }) => vote !== undefined && isOn(value, branch)).length;
  const branches = held.flatMap(({ value }) => value.branches?.at(-1) ?? []);
  const established = branches.filter((branch) => holders(branch) >= majorityOf(voteCount));
  const byBallot = held.toSorted((left, right) => compareBallots(right.ballot, left.ballot));
  return byBallot.find(({ value }) => established.every((branch) => isOn(value, branch))) ?? byBallot[0];
}

/** A full list has dropped its oldest branches, and is assumed to have had every older one. */
function isOn({ branches = [] }: RegisterValue, { id }: Branch): boolean {
  const isDropped = branches.length === MAX_REGISTER_BRANCHES && branches.every((branch) => branch.id > id);
  return isDropped || branches.some((branch) => branch.id === id);
}

/** `id`: the counter of the skipped ballot. */
export function beginBranch(value: RegisterValue, id: number, absent: readonly string[]): RegisterValue {
  const branches = [...(value.branches ?? []), { id, version: value.document.version }];
  return { ...value, branches: branches.slice(-MAX_REGISTER_BRANCHES), absent };
}

export interface Fork {
  readonly vote: string | undefined;
  /** The id of the branch that replaced the vote's. */
  readonly branch: number;
  /** The last version that both have. */
  readonly commonVersion: number;
  readonly abandonedVersion: number;
}

/**
 * Compares the current value with what other votes hold. One further version is only a write that was interrupted; more
 * are a fork. The version moves above the abandoned ones, because hosts ignore documents older than one they have seen.
 */
export function compareBranches(
  current: RegisterValue,
  others: readonly HeldValue[],
): { readonly value: RegisterValue; readonly forks: readonly Fork[] } {
  const forks: Fork[] = [];
  let { version } = current.document;
  for (const { vote, value } of others) {
    const missed = current.branches?.find((branch) => !isOn(value, branch));
    const abandonedVersion = value.document.version;
    if (missed === undefined || abandonedVersion <= missed.version) continue;
    version = Math.max(version, abandonedVersion + 1);
    if (abandonedVersion > missed.version + 1)
      forks.push({ vote, branch: missed.id, commonVersion: missed.version, abandonedVersion });
  }
  const isSame = version === current.document.version;
  return { value: isSame ? current : { ...current, document: { ...current.document, version } }, forks };
}

/** The rules as one value, so that the simulation can break each of them. */
export const comparisonRules = { isConclusive, skipAhead, newestValue };
export type ComparisonRules = typeof comparisonRules;
