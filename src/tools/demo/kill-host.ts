/** `holdfast demo kill-host NAME`: the plug of one machine is pulled. Where storage is shared, hosts do it by this. */
import { sleep } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { clusterFiles } from '../../platform/config/cluster-files.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { demoLimits } from './limits.ts';
import { parseHostOptions } from './options.ts';
import { runningGroup, signalHost } from './processes.ts';
import { formedDemo, machinesOf } from './start-host.ts';

/** One that does not run is no error. Problem('HostUnknown' | 'HostRuns') */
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
