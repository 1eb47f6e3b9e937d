/**
 * Seeded tests of conflicts on the register: two or three proposers write at the same time, each operation leaving a
 * mark that counts how often it was applied, over links that lose, delay and reorder, to votes that come and go. Runs
 * in a worker thread, because the test runner's own bookkeeping of promises costs five times what the duels do.
 *
 * In a duel of renewals most operations may skip the prepare (V5).
 */
import assert from 'node:assert/strict';
import { parentPort, workerData } from 'node:worker_threads';
import { sleep } from '../../base/clock.ts';
import { FIRST_LEVEL, HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { SeededRandom } from '../../base/random.ts';
import type { Decide } from '../register/register.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { type AcceptorReply, type AcceptorRequest, acceptorFrom } from '../votes/acceptor.ts';
import { CasPaxosRegister } from '../votes/caspaxos-register.ts';
import { emptyHistory, type History, judge, note } from './history.ts';
import { ManualClock } from './manual-clock.ts';
import { LossyLink, type MemoryVote } from './memory-acceptor.ts';
import { applying, directRegister, formedVotes, identity } from './votes.ts';

export interface DuelOptions {
  readonly first: number;
  readonly last: number;
  /** `unpromised` plants a bug: the votes confirm the promise of the next ballot, and do not store it. */
  readonly renewals?: 'sound' | 'unpromised';
}

const { first, last, renewals } = workerData as DuelOptions;
const totals = { changed: 0, unknown: 0, never: 0, chained: 0 };
export type DuelTotals = typeof totals;

function ask(vote: MemoryVote, request: AcceptorRequest): AcceptorReply {
  if (request.kind !== 'accept') return vote.ask(request);
  const { chain, ...plain } = request;
  const reply = vote.ask(renewals === 'unpromised' ? plain : request);
  if (reply.kind !== 'accepted' || chain === undefined) return reply;
  if (chain === 'continue') totals.chained++;
  return renewals === 'unpromised' ? { ...reply, isChained: true } : reply;
}

/** A renewal may be made twice, so the second time it only raises the version. */
function deciding(operation: string, formatLevel: number, isRenewal: boolean): Decide {
  return (document) =>
    isRenewal && document?.nodes[operation] !== undefined
      ? { ...document, version: document.version + 1 }
      : { ...applying(operation)(document), formatLevel };
}

async function duel(seed: number): Promise<{ history: History; final: RegisterDocument }> {
  const random = new SeededRandom(seed);
  const clock = new ManualClock(1_000, 10);
  const votes = await formedVotes(random.below(3) === 0 ? 5 : 3);
  const links: LossyLink[] = [];
  const history = emptyHistory();
  const lossPercent = random.below(renewals ? 6 : 30);
  const proposers = Array.from({ length: 2 + random.below(2) }, (_, index) => {
    const acceptors = votes.map((vote) => {
      const link = new LossyLink(clock, random, { lossPercent, maxDelayMs: 1 + random.below(20) });
      links.push(link);
      return acceptorFrom(vote.name, identity, (request) => link.carry(() => ask(vote, request)));
    });
    const name = `P${index}`;
    return { name, register: new CasPaxosRegister({ acceptors, proposer: name, clock, random }) };
  });
  // Every second duel is on a register that needs a lift, so it neither skips ballots nor begins branches.
  const formatLevel = renewals || seed % 2 === 0 ? HIGHEST_LEVEL : FIRST_LEVEL;
  const works = proposers.map(async ({ name, register }) => {
    for (let round = 0; round < (renewals ? 12 : 6); round++) {
      const operation = `${name}-${round}`;
      const isRenewal = renewals !== undefined && random.below(5) > 0;
      const options = { timeoutMs: 30 + random.below(150), isRenewal };
      note(history, operation, await register.change(deciding(operation, formatLevel, isRenewal), options));
      if (renewals) await sleep(clock, random.below(random.below(4) === 0 ? 600 : 40));
    }
  });
  for (let fault = 0; fault < 4; fault++) {
    clock.after(random.below(renewals ? 4_000 : 400), () => {
      votes[random.below(votes.length)]!.isUp = random.below(2) === 0;
      links[random.below(links.length)]!.isCut = random.below(2) === 0;
    });
  }
  await clock.until(Promise.all(works));
  for (const vote of votes) vote.isUp = true;
  const reader = directRegister(votes, clock, 'reader', seed + 1);
  const read = await clock.until(reader.change(() => undefined, { timeoutMs: 10_000 }));
  assert(read.kind === 'unchanged');
  const final = read.document ?? applying('none')(undefined);
  return { history, final };
}

async function duels(): Promise<DuelTotals> {
  for (let seed = first; seed <= last; seed++) {
    const { history, final } = await duel(seed);
    judge(seed, history, final);
    totals.changed += history.changed.size;
    totals.unknown += history.unknown.size;
    totals.never += history.never.size;
  }
  return totals;
}

parentPort?.postMessage(await duels());
