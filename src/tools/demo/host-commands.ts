/** `holdfast demo start-host` and `kill-host`: power a host on and off. The running demo keeps watching it. */
import { sleep } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { ETCD_NAME } from '../../cluster/votes/acceptor-places.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import { type ClusterMarker, readMarker } from '../../platform/config/cluster-marker.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { START_COMMAND } from '../../platform/config/program-name.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { hostAnswers } from '../shell/admin-client.ts';
import { etcdAnswers, findEtcd, spawnEtcd } from './demo-etcd.ts';
import { updateProcessGroup } from './demo-file.ts';
import { demoLimits } from './limits.ts';
import { parseHostOptions } from './options.ts';
import { exitReason, isServiceRunning, runningGroup, signalHost, spawnHost } from './processes.ts';

export async function startHost(words: readonly string[]): Promise<void> {
  const { folder, host } = parseHostOptions('start', words);
  const marker = formedDemo(folder);
  const hosts = machinesOf(marker);
  if (!hosts.includes(host)) {
    throw new Problem('HostUnknown', `Cannot start ${host}: there is no such host. Hosts: ${hosts.join(', ')}.`);
  }
  const dataFolder = clusterFiles.host(folder, host);
  const etcdPort = host === ETCD_NAME ? marker.etcdPort : undefined;
  if (etcdPort === undefined) loadConfig(dataFolder);
  const running = await remainingGroup(dataFolder);
  if (running !== undefined) {
    throw new Problem(
      'HostRuns',
      `Cannot start ${host}: it runs already (process group ${running}). Kill it first: kill -9 -- -${running}`,
    );
  }
  const group = await startAndWait(folder, host, etcdPort);
  process.stdout.write(`${host} runs again (process group ${group}).\n`);
}

/** A service that was killed alone takes its role processes with it, but not in the same instant. */
async function remainingGroup(dataFolder: string): Promise<number | undefined> {
  const deadlineMs = machineClock.monotonicMs() + demoLimits.endingTimeoutMs;
  for (;;) {
    const group = runningGroup(dataFolder);
    if (group === undefined || isServiceRunning(group, dataFolder) || machineClock.monotonicMs() > deadlineMs)
      return group;
    await sleep(machineClock, demoLimits.stopPollMs);
  }
}

/** Problem('ClusterNotFound') */
export function formedDemo(folder: string): ClusterMarker {
  const marker = readMarker(folder);
  if (marker?.formed) return marker;
  throw new Problem(
    'ClusterNotFound',
    `Cannot start a host: there is no demo in ${folder}. Start one with "${START_COMMAND}", or give its folder with --data.`,
  );
}

/** The demo's hosts, and its etcd if it has one. Each has a folder of that name and a process group. */
export function machinesOf({ hosts, etcdPort }: ClusterMarker): readonly string[] {
  return etcdPort === undefined ? hosts : [...hosts, ETCD_NAME];
}

/** `etcdPort` is set if the machine to start is etcd. */
async function startAndWait(folder: string, host: string, etcdPort: number | undefined): Promise<number> {
  const dataFolder = clusterFiles.host(folder, host);
  const { hosts } = formedDemo(folder);
  const child =
    etcdPort === undefined ? spawnHost(host, dataFolder, hosts.length) : spawnEtcd(findEtcd(), folder, etcdPort);
  child.unref();
  const group = child.pid ?? 0;
  updateProcessGroup(folder, etcdPort === undefined ? host : undefined);
  const deadlineMs = machineClock.monotonicMs() + demoLimits.startTimeoutMs;
  while (!(await (etcdPort === undefined ? hostAnswers(folder, host) : etcdAnswers(etcdPort)))) {
    if (child.exitCode !== null || child.signalCode !== null) {
      throw new Problem(
        'HostStopped',
        `Cannot start ${host}: ${exitReason(dataFolder)}. Its log is ${dataFolder}/log/host.log.`,
      );
    }
    if (machineClock.monotonicMs() > deadlineMs) {
      throw new Problem(
        'HostSilent',
        `Cannot tell whether ${host} runs: it does not answer. Its log is ${dataFolder}/log/host.log.`,
      );
    }
    await sleep(machineClock, demoLimits.startPollMs);
  }
  return group;
}

/** Also the demo's fence command. A host that is not running is not an error. Problem('HostUnknown' | 'HostRuns') */
export async function killHost(words: readonly string[]): Promise<void> {
  const { folder, host } = parseHostOptions('kill', words);
  const hosts = machinesOf(formedDemo(folder));
  if (!hosts.includes(host))
    throw new Problem('HostUnknown', `Cannot kill ${host}: there is no such host. Hosts: ${hosts.join(', ')}.`);
  const dataFolder = clusterFiles.host(folder, host);
  const deadlineMs = machineClock.monotonicMs() + demoLimits.endingTimeoutMs;
  for (let group = runningGroup(dataFolder); group !== undefined; group = runningGroup(dataFolder)) {
    if (machineClock.monotonicMs() > deadlineMs)
      throw new Problem('HostRuns', `Cannot kill ${host}: its processes (group ${group}) do not end. Try again.`);
    signalHost(group, 'SIGKILL');
    await sleep(machineClock, demoLimits.stopPollMs);
  }
  process.stdout.write(`${host} is killed.\n`);
}
