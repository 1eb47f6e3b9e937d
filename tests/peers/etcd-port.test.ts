/** The rules of the port to etcd, on a real member with a client certificate and a login. */
import { after } from 'node:test';
import { type EtcdWorld, etcdPortSuite } from '../../src/cluster/testing/etcd.port-suite.ts';
import { EtcdGateway } from '../../src/integrations/etcd/etcd-gateway.ts';
import { EtcdCluster, withoutEtcd } from '../support/etcd.ts';

const ends: (() => Promise<void>)[] = [];
let started: Promise<EtcdCluster> | undefined;
let worlds = 0;

after(async () => {
  for (const end of ends) await end();
});

async function makeWorld(): Promise<EtcdWorld> {
  started ??= EtcdCluster.start({ after: (end) => ends.push(end) }, { hasCertificates: true, hasLogin: true });
  const { settings } = await started;
  const prefix = `${settings.prefix}${++worlds}/`;
  return { open: () => new EtcdGateway({ ...settings, prefix }) };
}

etcdPortSuite('real', makeWorld, withoutEtcd);
