/**
 * demo.json tells other programs what runs where, and exists while the demo is up. Each host's process id is also saved
 * in its own folder at startup, because a killed demo leaves its hosts running and the next one must find them.
 */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import type { ClientPorts } from '../../platform/config/config.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';

export interface DemoDescription {
  readonly ports: Readonly<Record<string, number>>;
  readonly address: string;
  readonly users: readonly { readonly address: string; readonly password: string }[];
  readonly hosts: readonly { readonly name: string; readonly processGroup: number; readonly data: string }[];
  readonly etcd?: { readonly endpoint: string; readonly processGroup: number };
}

const descriptionSchema = v.object({
  ports: v.record(v.string(), v.number()),
  address: v.string(),
  users: v.array(v.object({ address: v.string(), password: v.string() })),
  hosts: v.array(v.object({ name: v.string(), processGroup: v.number(), data: v.string() })),
  etcd: v.exactOptional(v.object({ endpoint: v.string(), processGroup: v.number() })),
});

export function describePorts(clients: ClientPorts): Pick<DemoDescription, 'ports' | 'address'> {
  const { address, ...ports } = clients;
  return { address, ports };
}

export function writeDescription(folder: string, description: DemoDescription): void {
  const path = clusterFiles.demo(folder);
  const own = `${path}.${process.pid}`;
  writeFileSync(own, `${JSON.stringify(description, null, 2)}\n`, { mode: 0o600 });
  renameSync(own, path);
}

export function removeDescription(folder: string): void {
  rmSync(clusterFiles.demo(folder), { force: true });
}

/**
 * Updates demo.json after start-host, which has given a host a new process group or added a host. Does nothing while
 * there is no demo.json. Several hosts may be started at once, and each command replaces the whole file. So each takes
 * the groups from the hosts' own folders, and checks again after writing. `host` is undefined when etcd was started.
 */
export function updateProcessGroup(folder: string, host: string | undefined): void {
  for (const path = clusterFiles.demo(folder); existsSync(path);) {
    const description = v.parse(descriptionSchema, JSON.parse(readFileSync(path, 'utf8')));
    const isListed = description.hosts.some(({ name }) => name === host);
    const added =
      isListed || host === undefined ? [] : [{ name: host, processGroup: 0, data: clusterFiles.host(folder, host) }];
    const hosts = [...description.hosts, ...added].map((each) => {
      return { ...each, processGroup: readProcessGroup(each.data) ?? each.processGroup };
    });
    const { etcd } = description;
    const processGroup = readProcessGroup(clusterFiles.etcd(folder)) ?? 0;
    const now = { ...description, hosts, ...(etcd && { etcd: { ...etcd, processGroup } }) };
    if (isDeepStrictEqual(now, description)) return;
    writeDescription(folder, now);
  }
}

export function writeProcessGroup(dataFolder: string, processGroup: number): void {
  replaceFile(hostFiles.processGroup(dataFolder), `${processGroup}\n`);
}

/** The group that was last started for this host. It may no longer exist. */
export function readProcessGroup(dataFolder: string): number | undefined {
  const path = hostFiles.processGroup(dataFolder);
  if (!existsSync(path)) return undefined;
  const text = readFileSync(path, 'utf8').trim();
  return /^[1-9]\d{0,9}$/.test(text) ? Number(text) : undefined;
}
