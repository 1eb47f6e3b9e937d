/**
 * `holdfast demo add-host NAME` creates the folder of another node, with a certificate of the cluster's authority. It
 * prints the commands that start the node, add it to the cluster and give it a copy.
 */
import { existsSync } from 'node:fs';
import { Problem } from '../../base/problem.ts';
import { readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { type ClusterMarker, writeMarker } from '../../platform/config/cluster-marker.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { dataOption } from '../../platform/config/default-data-folder.ts';
import { PROGRAM_NAME } from '../../platform/config/program-name.ts';
import { makeNodeFolder, type NewNode } from '../../service/formation/make-node.ts';
import { formedDemo } from './host-commands.ts';
import { parseHostOptions } from './options.ts';
import {
  type DemoNode,
  demoNode,
  demoNodeCalled,
  HUB_NAME,
  MAX_NODES,
  portsBelowHub,
  SERVER_NAME,
  STORAGE_GROUP,
} from './specification.ts';

export async function addHost(words: readonly string[]): Promise<void> {
  const { folder, host } = parseHostOptions('add', words);
  const marker = formedDemo(folder);
  const node = nodeToMake(folder, host);
  const known = knownConfiguration(folder, marker, host);
  const dataFolder = clusterFiles.host(folder, host);
  const authority = readIdentity(clusterFiles.authority(folder));
  const placed = placeNode(node, known);
  const knownFolder = clusterFiles.host(folder, known.host);
  await makeNodeFolder(dataFolder, placed, { known, knownFolder, authority });
  writeMarker(folder, { ...marker, hosts: [...marker.hosts.filter((name) => name !== host), host] });
  process.stdout.write(nextSteps(folder, placed));
}

/** Problem('HostNameUnfit' | 'HostFolderExists') */
function nodeToMake(folder: string, host: string): DemoNode {
  const node = demoNodeCalled(host);
  const dataFolder = clusterFiles.host(folder, host);
  if (node === undefined) {
    throw new Problem(
      'HostNameUnfit',
      `Cannot create ${host}: the demo's nodes are called ${demoNode(1).name} to ${demoNode(MAX_NODES).name}.`,
    );
  }
  if (!existsSync(dataFolder)) return node;
  throw new Problem(
    'HostFolderExists',
    `Cannot create ${host}: ${dataFolder} exists. If it was evicted with Remove-ClusterNode, move that folder away first.`,
  );
}

/** The configuration of a host that knows the current cluster, without `host`. */
function knownConfiguration(folder: string, marker: ClusterMarker, host: string): HostConfig {
  const hub = marker.hosts
    .filter((name) => name !== host && existsSync(hostFiles.config(clusterFiles.host(folder, name))))
    .map((name) => loadConfig(clusterFiles.host(folder, name)))
    .find(({ clients }) => clients !== undefined);
  if (hub === undefined) {
    throw new Problem('ClusterNotFound', `Cannot create ${host}: no host in ${folder} serves clients. Form it again.`);
  }
  if (hub.hosts.every(({ name }) => name !== host)) return hub;
  throw new Problem(
    'HostKnown',
    `Cannot create ${host}: the cluster has a node of this name. If that is lost, evict it first with Remove-ClusterNode ${host}.`,
  );
}

/** A demo without a list of networks runs on one address. */
function placeNode({ name, address, privateAddress }: DemoNode, known: HostConfig): NewNode {
  if (known.networks !== undefined) return { name, address, addresses: { Private: privateAddress, Public: address } };
  const hub = hostEntry(known, HUB_NAME);
  return { name, address: hub.address, clusterPort: hub.clusterPort - portsBelowHub(address), addresses: {} };
}

function nextSteps(folder: string, { name, address, addresses, clusterPort }: NewNode): string {
  const data = dataOption(folder);
  const networks = Object.entries(addresses).map((pair) => pair.join('='));
  const place = clusterPort === undefined ? `-NetworkAddresses ${networks.join()}` : `-ClusterPort ${clusterPort}`;
  return `${name} is created. To make it a node with a copy:\n  ${PROGRAM_NAME} demo start-host ${name}${data}
  ${PROGRAM_NAME} Add-ClusterNode ${name} -Address ${address} ${place}${data}
  ${PROGRAM_NAME} Enable-StorageGroupCopy '${SERVER_NAME}\\${STORAGE_GROUP}' ${name}${data}
`;
}
