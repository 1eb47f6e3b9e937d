import { SeededRandom } from '../../base/random.ts';
import { etcdRegisterWorld } from '../testing/etcd-register-world.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { directLink } from '../testing/memory-acceptor.ts';
import { MemoryEtcd } from '../testing/memory-etcd.ts';
import { MemoryEtcdClient } from '../testing/memory-etcd-client.ts';
import { type Line, registerPortSuite } from '../testing/register.port-suite.ts';
import { formedVotes, identity } from '../testing/votes.ts';
import { type AskedAcceptor, acceptorFrom } from '../votes/acceptor.ts';
import { CasPaxosRegister } from '../votes/caspaxos-register.ts';

function over(line: Line, vote: AskedAcceptor) {
  return acceptorFrom(vote.name, identity, (request) => {
    const isHeld = line.state === 'holds writes' && request.kind === 'accept';
    if (isHeld) line.held.push(() => vote.ask(request));
    return isHeld || line.state === 'is cut' ? Promise.reject(new Error('no answer')) : vote.ask(request);
  });
}

registerPortSuite('on votes', async () => {
  const [clock, random, votes] = [new ManualClock(), new SeededRandom(1), await formedVotes()];
  return {
    until: (work) => clock.until(work),
    open: (proposer, line) => {
      const acceptors = votes.map((vote) => over(line, vote.reachedBy(identity, directLink) as AskedAcceptor));
      return new CasPaxosRegister({ acceptors, proposer, clock, random });
    },
  };
});

registerPortSuite('in etcd in memory', () => {
  const clock = new ManualClock();
  const etcd = new MemoryEtcdClient(new MemoryEtcd(clock, new SeededRandom(1)), clock);
  return etcdRegisterWorld(etcd, clock, (work) => clock.until(work));
});
