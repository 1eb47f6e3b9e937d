/**
 * The demo: a real cluster on this machine, in which each host is a process group with its own folder and address.
 * Nothing is simulated: users can kill hosts, delete folders and cut connections. A dead host is deliberately not
 * restarted; the demo prints how to start it.
 */
import { readFileSync } from 'node:fs';
import { Problem } from '../../base/problem.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { MAX_ACCEPTORS } from '../../cluster/limits.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { type ClusterMarker, readMarker, writeMarker } from '../../platform/config/cluster-marker.ts';
import { type ClientPorts, type HostConfig, loadConfig } from '../../platform/config/config.ts';
import { textWithAccessProcesses } from '../../platform/config/config-edit.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { type FolderLock, lockFolder } from '../../platform/disk/folder-lock.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { type ClusterSpecification, configurationsOf } from '../../service/formation/cluster-specification.ts';
import {
  forgetCluster,
  foundCluster,
  foundingOf,
  inspectFolder,
  networkFindings,
  writeConfiguration,
} from '../../service/formation/form-cluster.ts';
import { consolePortOf, type SwitchedProtocols, withOpenPorts } from '../../settings/switched-protocols.ts';
import { AdminClient, findCluster } from '../shell/admin-client.ts';
import { explainSystemError } from '../shell/error-line.ts';
import { addHost } from './add-host.ts';
import { findCorpus } from './corpus.ts';
import { etcdEndpoint, etcdPortFrom, etcdPorts, findEtcd } from './demo-etcd.ts';
import { describePorts, readProcessGroup, removeDescription, writeDescription } from './demo-file.ts';
import { firstGroup, makeLocalCopy, setFence } from './first-group.ts';
import { killHost, machinesOf, startHost } from './host-commands.ts';
import { DemoHosts } from './hosts.ts';
import { demoLimits } from './limits.ts';
import { shareNodeCertificate } from './node-certificate.ts';
import { DEFAULT_BASE_PORT, type DemoOptions, demoUsage, parseDemoOptions } from './options.ts';
import {
  checkPorts,
  clientPortsAt,
  firstFreeBase,
  hasAddresses,
  holdBlock,
  type ListenedPort,
  onOtherPorts,
  portsOf,
  withAllPorts,
} from './ports.ts';
import { runningGroup } from './processes.ts';
import { ProgressBar } from './progress-bar.ts';
import { waitUntilReady } from './readiness.ts';
import { sendMail } from './send-mail.ts';
import { DEFAULT_NODES, demoSpecification, HUB_NAME, onOneAddress, PASSWORD } from './specification.ts';
import { type Summary, summaryText } from './summary.ts';
import { makeUsers } from './users.ts';

/** `demo …` with its options; returns when the demo has been stopped. */
export async function runDemo(words: readonly string[]): Promise<void> {
  if (words.includes('--help') || words.includes('-h')) return void process.stdout.write(demoUsage);
  if (words[0] === 'start-host') return await startHost(words.slice(1));
  if (words[0] === 'kill-host') return await killHost(words.slice(1));
  if (words[0] === 'add-host') return await addHost(words.slice(1));
  const options = await withPorts(parseDemoOptions(words));
  const lock = takeLock(options.folder);
  try {
    await runLocked(options);
  } finally {
    lock.release();
  }
}

/**
 * Unless --port is given, a new demo takes the first free block of ports. This runs before the folder is created, so
 * that a demo that cannot start leaves none behind.
 */
async function withPorts(options: DemoOptions): Promise<DemoOptions> {
  const marker = lookInto(options.folder);
  if (marker?.formed && !options.fresh) {
    if (options.basePort === undefined) await holdBlock(marker.basePort);
    return options;
  }
  refuseUnfitShape(options);
  if (options.witness === 'etcd') findEtcd();
  const { addresses = [] } = newSpecification(options);
  if (await hasAddresses([...newPorts(options).map(({ address }) => address), ...addresses]))
    return await withFreePorts(options);
  process.stdout.write(
    'This machine lacks further loopback addresses, so all hosts use 127.0.0.1 (docs/guide/demo.md).\n',
  );
  return await withFreePorts({ ...options, isOnOneAddress: true });
}

async function withFreePorts(options: DemoOptions): Promise<DemoOptions> {
  const portsFrom = (base: number) => newPorts({ ...options, basePort: base });
  if (options.basePort !== undefined) {
    await checkPorts(portsFrom(options.basePort));
    return options;
  }
  const { portBlocks, portBlockSize } = demoLimits;
  const bases = Array.from({ length: portBlocks }, (_, index) => DEFAULT_BASE_PORT + index * portBlockSize);
  const { basePort, taken } = await firstFreeBase(bases, portsFrom);
  if (taken !== undefined) {
    const { address, port, name } = taken;
    process.stdout.write(`${address}:${port} (${name}) is in use, so ports begin at ${basePort}.\n`);
  }
  return { ...options, basePort };
}

/** Problem('ArgumentInvalid') */
function refuseUnfitShape({ witness, topology = 'ccr', nodes = DEFAULT_NODES, copies }: DemoOptions): void {
  const refuse = (fault: string): never => {
    throw new Problem('ArgumentInvalid', `Cannot start the demo: ${fault}.`);
  };
  if (nodes > MAX_ACCEPTORS && witness !== 'etcd') refuse(`more than ${MAX_ACCEPTORS} nodes need --witness etcd`);
  if (copies === undefined) return;
  if (topology !== 'ccr') refuse(`--copies does not go with --topology ${topology}`);
  if (copies > nodes) refuse(`${copies} copies need as many nodes. Add --nodes ${copies}`);
}

/** A system error here is caused by the folder, and so becomes a Problem. */
function lookInto(folder: string): ClusterMarker | undefined {
  try {
    return inspectFolder(folder);
  } catch (error) {
    throw explainSystemError(`use the data folder ${folder}`, error);
  }
}

function takeLock(folder: string): FolderLock {
  try {
    return lockFolder(folder);
  } catch (error) {
    throw explainSystemError(`use the data folder ${folder}`, error);
  }
}

async function runLocked(options: DemoOptions): Promise<void> {
  const corpus = options.mail ? findCorpus() : undefined;
  const marker = inspectFolder(options.folder);
  if (marker !== undefined) refuseRunningHosts(options.folder, marker);
  const hosts = new DemoHosts(options.folder);
  hosts.listenToSignals();
  try {
    const configurations = await prepare(options, marker, hosts);
    setAccessProcesses(options, configurations);
    hosts.startAll(configurations.map((each) => each.host));
    const users = await bringUp(options, configurations, hosts);
    if (corpus !== undefined) {
      const bar = new ProgressBar(process.stderr, 'Sending mail', corpus.files.length);
      const { address, smtp } = clientsOf(configurations);
      const onProgress = (sent: number): void => bar.update(sent);
      await sendMail(corpus, { address, port: smtp, recipients: users, onProgress, stopped: () => hosts.isStopping });
    }
    if (!hosts.isStopping) process.stdout.write('Holdfast is ready\n');
    await hosts.watchUntilStopped();
  } catch (error) {
    if (!hosts.isStopping) throw error; // an interrupted start may fail with any error
  } finally {
    await hosts.stopAll();
    removeDescription(options.folder);
  }
}

/**
 * Prepares the folder for the start: the existing cluster as it was, or a new one. Ports are checked before anything is
 * created. If the cluster has an etcd, that is running afterwards.
 */
async function prepare(
  options: DemoOptions,
  marker: ClusterMarker | undefined,
  hosts: DemoHosts,
): Promise<readonly HostConfig[]> {
  const { folder } = options;
  const isNew = marker === undefined || !marker.formed || options.fresh;
  const plan = isNew ? undefined : planFor(folder, marker, options);
  if (plan !== undefined) {
    const { etcdPort } = plan.marker;
    await checkPorts([...portsOf(plan.configurations), ...etcdPorts(etcdPort)]);
    if (etcdPort !== undefined) await hosts.startEtcd(findEtcd(), etcdPort);
    for (const configuration of plan.configurations) writeConfiguration(folder, configuration);
    writeMarker(folder, plan.marker);
    removeDescription(folder);
    return plan.configurations;
  }
  const specification = newSpecification(options);
  await checkPorts(newPorts(options));
  if (marker !== undefined) forgetCluster(folder, marker);
  process.stdout.write(`Forming a cluster in ${folder}\n`);
  for (const warning of networkFindings(specification).warnings) process.stdout.write(`Warning: ${warning}\n`);
  const { clusterId } = await form(folder, specification, hosts);
  await shareNodeCertificate(folder, specification);
  return configurationsOf(folder, specification, clusterId);
}

function setAccessProcesses({ folder, accessProcesses }: DemoOptions, configurations: readonly HostConfig[]): void {
  if (accessProcesses === undefined) return;
  for (const { host } of configurations.filter(({ clients }) => clients !== undefined)) {
    const path = hostFiles.config(clusterFiles.host(folder, host));
    replaceFile(path, textWithAccessProcesses(readFileSync(path, 'utf8'), path, accessProcesses));
  }
}

function newSpecification(options: DemoOptions): ClusterSpecification {
  const { mode = 'sync', witness, topology, frontEnds, nodes = topology === 'lcr' ? 1 : undefined } = options;
  const { storageGroups, copies } = options;
  const shape = {
    mode,
    witness,
    nodes,
    storageGroups,
    copies,
    hasStandby: topology === 'scr',
    hasNodeFrontEnds: frontEnds !== 'hub',
  };
  const usual = demoSpecification(options.basePort ?? DEFAULT_BASE_PORT, shape);
  const specification = options.isOnOneAddress === true ? onOneAddress(usual) : usual;
  if (topology !== 'scc') return specification;
  return { ...specification, sharedStorage: { folder: clusterFiles.sharedStorage(options.folder) } };
}

function newPorts(options: DemoOptions): readonly ListenedPort[] {
  const specification = newSpecification(options);
  const configurations = configurationsOf(options.folder, specification, '').map(withAllPorts);
  return [...portsOf(configurations), ...etcdPorts(newEtcdPort(specification))];
}

function newEtcdPort({ witness, basePort }: ClusterSpecification): number | undefined {
  return witness === 'etcd' ? etcdPortFrom(basePort) : undefined;
}

async function form(folder: string, specification: ClusterSpecification, hosts: DemoHosts): Promise<ClusterMarker> {
  try {
    const founding = foundingOf(folder, specification);
    const etcdPort = newEtcdPort(specification);
    if (etcdPort === undefined) return await foundCluster(folder, founding);
    // The folder is marked as ours before etcd writes into it.
    const marker = { ...founding.marker, etcdPort };
    writeMarker(folder, marker);
    await hosts.startEtcd(findEtcd(), etcdPort);
    return await foundCluster(folder, { ...founding, marker });
  } catch (error) {
    throw explainSystemError(`form the cluster in ${folder}`, error);
  }
}

/** A demo that was killed leaves its hosts running, and two services must not share one folder. */
function refuseRunningHosts(folder: string, marker: ClusterMarker): void {
  const groups = machinesOf(marker).flatMap((host) => runningGroup(clusterFiles.host(folder, host)) ?? []);
  if (groups.length === 0) return;
  const kill = `kill -- ${groups.map((group) => `-${group}`).join(' ')}`;
  throw new Problem(
    'HostsRun',
    `Cannot use the data folder ${folder}: hosts of an earlier demo still run on it. Stop them with "${kill}", then try again.`,
  );
}

interface Plan {
  readonly marker: ClusterMarker;
  readonly configurations: readonly HostConfig[];
}

/**
 * The plan for an existing cluster, on other ports if those were requested.
 * Problem('ModeDiffers' | 'WitnessDiffers' | 'DataFolderOtherCluster')
 */
function planFor(folder: string, marker: ClusterMarker, options: DemoOptions): Plan {
  if (options.mode !== undefined && options.mode !== marker.mode) {
    throw new Problem(
      'ModeDiffers',
      `Cannot start the demo in mode ${options.mode}: the cluster in ${folder} was formed with ${marker.mode}. Leave --mode out, or form it again with --fresh.`,
    );
  }
  if (options.witness !== undefined && options.witness !== marker.witness) {
    throw new Problem(
      'WitnessDiffers',
      `Cannot start the demo with --witness ${options.witness}: the cluster in ${folder} was formed with ${marker.witness}. Leave --witness out, or form it again with --fresh.`,
    );
  }
  if (options.storageGroups !== undefined || options.copies !== undefined)
    process.stdout.write(`The cluster in ${folder} keeps its storage groups: --groups and --copies need --fresh.\n`);
  const found = presentHosts(folder, marker);
  const nodes = found.filter((config) => hostEntry(config, config.host).roles.includes('mailbox')).length;
  if (options.nodes !== undefined && options.nodes !== nodes) {
    throw new Problem(
      'NodesDiffer',
      `Cannot start the demo with ${options.nodes} nodes: the cluster in ${folder} has ${nodes}. Leave --nodes out, form it again with --fresh, or add a node with demo add-host.`,
    );
  }
  const basePort = options.basePort ?? marker.basePort;
  const configurations = found.map((config) => onOtherPorts(config, basePort - marker.basePort));
  return { marker: { ...marker, basePort }, configurations };
}

/**
 * The configurations of the cluster's current hosts: nodes may have been added or removed since formation.
 * Problem('DataFolderOtherCluster')
 */
function presentHosts(folder: string, marker: ClusterMarker): readonly HostConfig[] {
  const load = (host: string): HostConfig => loadConfig(clusterFiles.host(folder, host));
  const { hosts } = load(HUB_NAME);
  const configurations = hosts.filter(({ name }) => marker.hosts.includes(name)).map(({ name }) => load(name));
  for (const { cluster, host } of configurations) {
    if (cluster.id === marker.clusterId) continue;
    throw new Problem(
      'DataFolderOtherCluster',
      `Cannot start the demo in ${folder}: the data of ${host} belongs to another cluster. Put its own folder back, or form the cluster again with --fresh.`,
    );
  }
  return configurations;
}

/** Waits for the cluster, creates the users, prints the table and writes demo.json; returns the users' addresses. */
async function bringUp(
  options: DemoOptions,
  configurations: readonly HostConfig[],
  hosts: DemoHosts,
): Promise<readonly string[]> {
  const { folder } = options;
  const client = new AdminClient(findCluster(folder));
  const report = (line: string) => process.stdout.write(`${line}\n`);
  const waitFor = (ports: ClientPorts) =>
    waitUntilReady({ client, ports: clientPortsAt(ports), check: () => hosts.checkStart(), report });
  // The nodes' own front ends open a moment later. Only a running cluster can say which optional ports are open.
  await waitFor(withOpenPorts(clientsOf(configurations), {}));
  const [own, on] = [clientsOf(configurations), await switchedOn(client)];
  const apiTls = consolePortOf(own, on);
  const clients = { ...withOpenPorts(own, on), ...(apiTls !== undefined && { apiTls }) };
  const remarks = await waitFor(clients);
  const users = await makeUsers(client, options.users);
  if (options.topology === 'lcr') await makeLocalCopy(client, folder);
  await setFence(client, folder);
  const running = hosts.running();
  const etcd = runningEtcd(folder);
  writeDescription(folder, {
    ...etcd,
    ...describePorts(clients),
    users: users.map((address) => ({ address, password: PASSWORD })),
    hosts: running,
  });
  const copies = await copiesOf(client);
  const addresses = new Map(configurations[0]?.hosts.map((host) => [host.name, host.address]));
  const listed = running.map((host) => ({ ...host, address: addresses.get(host.name) ?? '' }));
  const frontEnds = configurations.flatMap((each) => each.clients?.address ?? []);
  const otherFrontEnds = frontEnds.filter((address) => address !== clients.address);
  const token = readFileSync(clusterFiles.token(folder), 'utf8').trim();
  process.stdout.write(
    summaryText({
      clients,
      ...(await servedOnUsersPort(client)),
      otherFrontEnds,
      movingAddresses: await movingAddressesOf(client),
      users,
      folder,
      hosts: listed,
      ...etcd,
      ...copies,
      token,
    }),
  );
  for (const remark of remarks) process.stdout.write(`${remark}\n`);
  return users;
}

function runningEtcd(folder: string): Pick<Summary, 'etcd'> {
  const port = readMarker(folder)?.etcdPort;
  if (port === undefined) return {};
  return { etcd: { endpoint: etcdEndpoint(port), processGroup: readProcessGroup(clusterFiles.etcd(folder)) ?? 0 } };
}

/** The hub's client ports, since its address is the one that users know. */
function clientsOf(configurations: readonly HostConfig[]): ClientPorts {
  const hub = configurations.find(({ host }) => host === HUB_NAME);
  const clients = hub?.clients ?? configurations.find((each) => each.clients !== undefined)?.clients;
  if (clients !== undefined) return clients;
  throw new Problem('ConfigInvalid', 'Cannot start the demo: no host serves clients. Form it again with --fresh.');
}

/** A demo that an earlier version created has none of these protocols until an administrator enables them. */
async function switchedOn(client: AdminClient): Promise<SwitchedProtocols> {
  const setting = async (command: string) => {
    const { rows } = await client.run({ command, parameters: {} });
    return { isEnabled: rows[0]?.['Enabled'] === true, usesPort443: rows[0]?.['UsePort443'] === true };
  };
  return {
    pop: await setting('Get-PopSettings'),
    manageSieve: await setting('Get-ManageSieveSettings'),
    selfService: await setting('Get-SelfServiceSettings'),
  };
}

async function servedOnUsersPort(client: AdminClient): Promise<{ hasWebmail: boolean; hasDav: boolean }> {
  const { rows } = await client.run({ command: 'Get-SelfServiceSettings', parameters: {} });
  const isOn = (name: string): boolean => rows[0]?.['Enabled'] === true && rows[0][name] === true;
  return { hasWebmail: isOn('JmapEnabled'), hasDav: isOn('DavEnabled') };
}

async function movingAddressesOf(client: AdminClient): Promise<readonly string[]> {
  const { rows } = await client.run({ command: 'Get-ClusteredMailboxServerStatus', parameters: {} });
  const addresses = rows[0]?.['Addresses'];
  return Array.isArray(addresses) ? addresses.map((each) => String(each).replace(/[/ ].*$/, '')) : [];
}

async function copiesOf(
  client: AdminClient,
): Promise<Pick<Summary, 'activeHost' | 'passiveCopy' | 'isStandby' | 'sharedFolder'>> {
  const group = await firstGroup(client);
  const active = String(group['ActiveCopy'] ?? '');
  const copies = group['Copies'];
  const passiveCopy = Array.isArray(copies) ? String(copies.find((copy) => copy !== active) ?? '') : '';
  const standby = group['StandbyCopies'];
  const isStandby = Array.isArray(standby) && standby.includes(passiveCopy);
  const sharedFolder = group['SharedStoragePath'];
  return {
    activeHost: hostOf(active),
    passiveCopy,
    isStandby,
    ...(typeof sharedFolder === 'string' && { sharedFolder }),
  };
}
