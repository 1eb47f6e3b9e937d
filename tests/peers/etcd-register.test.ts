/** The register's rules on real etcd, with a login; each test has a prefix of its own. */
import { after } from 'node:test';
import { etcdRegisterWorld } from '../../src/cluster/testing/etcd-register-world.ts';
import { registerPortSuite } from '../../src/cluster/testing/register.port-suite.ts';
import { EtcdGateway } from '../../src/integrations/etcd/etcd-gateway.ts';
import { machineClock } from '../../src/platform/process/machine.ts';
import { EtcdCluster, withoutEtcd } from '../support/etcd.ts';

const cluster = withoutEtcd ? undefined : await EtcdCluster.start({ after }, { hasLogin: true });
let tests = 0;

registerPortSuite(
  'in real etcd',
  (t) => {
    const { settings } = cluster!;
    const etcd = new EtcdGateway({ ...settings, prefix: `${settings.prefix}${++tests}/` });
    t.after(() => etcd.close());
    return etcdRegisterWorld(etcd, machineClock, (work) => work);
  },
  { skip: withoutEtcd },
);
