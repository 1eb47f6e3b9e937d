import { SeededRandom } from '../../base/random.ts';
import { etcdPortSuite } from './etcd.port-suite.ts';
import { ManualClock } from './manual-clock.ts';
import { MemoryEtcd } from './memory-etcd.ts';
import { MemoryEtcdClient } from './memory-etcd-client.ts';

etcdPortSuite('in memory', () => {
  const clock = new ManualClock();
  const etcd = new MemoryEtcd(clock, new SeededRandom(1));
  return { open: () => new MemoryEtcdClient(etcd, clock), run: (story) => clock.until(story()) };
});
