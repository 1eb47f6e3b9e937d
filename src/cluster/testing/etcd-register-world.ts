/** Registers in one etcd, whichever that is, for register.port-suite.ts. */
import type { Clock } from '../../base/clock.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import type { Etcd } from '../etcd/etcd.ts';
import { EtcdRegister } from '../etcd/etcd-register.ts';
import { EtcdVote } from '../etcd/etcd-vote.ts';
import { acceptorFrom, NO_BALLOT } from '../votes/acceptor.ts';
import type { Line, RegisterWorld } from './register.port-suite.ts';
import { identity } from './votes.ts';

const place = { kind: 'etcd', name: 'etcd', etcd: { endpoints: [], prefix: '/' }, since: 1 } as const;
const memory = { document: undefined, keep: () => Promise.resolve() };

export async function etcdRegisterWorld(
  etcd: Etcd,
  clock: Clock,
  until: RegisterWorld['until'],
): Promise<RegisterWorld> {
  const random = new SeededRandom(1);
  const voteOver = (way: Etcd) =>
    acceptorFrom('etcd', identity, (request) => new EtcdVote(place, way, memory).ask(request));
  await until(voteOver(etcd).initialise(NO_BALLOT, undefined));
  return {
    until,
    open: (proposer, line) => {
      const way = over(line, etcd);
      const check = () => voteOver(way).peek();
      return new EtcdRegister({ etcd: way, identity, check, memory, proposer, clock, random, logger: silentLogger });
    },
  };
}

function over(line: Line, etcd: Etcd): Etcd {
  return {
    transact: (transaction, timeoutMs) => {
      if (line.state === 'is cut') return Promise.reject(new Problem('EtcdNotAsked', 'It is cut off.'));
      if (line.state === 'works' || transaction.writes.length === 0) return etcd.transact(transaction, timeoutMs);
      line.held.push(() => etcd.transact(transaction, 60_000));
      return Promise.reject(new Problem('EtcdFailed', 'It does not answer.'));
    },
    watch: (key, watcher) => etcd.watch(key, watcher),
    status: (timeoutMs) => etcd.status(timeoutMs),
    compact: (revision, timeoutMs) => etcd.compact(revision, timeoutMs),
    close: () => etcd.close(),
  };
}
