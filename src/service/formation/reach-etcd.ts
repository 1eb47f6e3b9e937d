/**
 * Checks of etcd for the tools that create hosts: whether it holds the register, and whether this machine can use it.
 */
import { readFileSync } from 'node:fs';
import { decodeCheckedJson } from '../../base/checked-json.ts';
import type { EtcdSettings } from '../../cluster/etcd/etcd.ts';
import { VOTE } from '../../cluster/etcd/etcd-vote.ts';
import { etcdAmong } from '../../cluster/votes/acceptor-places.ts';
import { queryEtcd } from '../../integrations/etcd/check-etcd.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { decodeVotes } from '../register/vote-memory.ts';

export function etcdIn({ witness }: Pick<HostConfig, 'witness'>): EtcdSettings | undefined {
  return witness !== undefined && 'etcd' in witness ? witness.etcd : undefined;
}

/** As the host in `dataFolder` last learned it; undefined: the register is not in etcd. */
export function presentEtcd(dataFolder: string): EtcdSettings | undefined {
  const bytes = readFileSync(hostFiles.votes(dataFolder));
  // A host whose note is damaged says so in its log, and goes by its configuration.
  return decodeCheckedJson(bytes) === undefined ? undefined : etcdAmong(decodeVotes(bytes).set.places)?.etcd;
}

/** For a new host. Set-ClusterQuorum changes no file, and the witness of the time before may not allow another node. */
export function withEtcd(config: HostConfig, etcd: EtcdSettings | undefined): HostConfig {
  if (etcd === undefined) return config;
  const { quorumDisk: _disk, ...others } = config;
  return { ...others, witness: { etcd } };
}

/** For the list of what is left to do when the hosts' folders are made. */
export function etcdSteps(settings: EtcdSettings | undefined): readonly string[] {
  const { authorityFile, certificateFile, keyFile, passwordFile } = settings ?? {};
  const files = [...new Set([authorityFile, certificateFile, keyFile, passwordFile])].filter(
    (file) => file !== undefined,
  );
  return files.length === 0
    ? []
    : [`put ${files.join(', ')} on every host, readable for its service: it needs them for etcd`];
}

/** Whether a cluster has its register below the prefix, or once had. Rejects when no member answers. */
export async function isPrefixTaken(settings: EtcdSettings): Promise<boolean> {
  const read = { expected: [], writes: [], reads: [{ key: VOTE }], otherwise: [] };
  return (await queryEtcd(settings, read, settings.endpoints.length)).found.length > 0;
}
