/**
 * N19, a disorderly rolling upgrade: during the other faults, hosts restart with the previous or the next version, in
 * any order and back again, and at some point an administrator raises the format level. The plan has its own random
 * seed, so it does not change the runs without an upgrade.
 */
import { raiseFormatLevel } from '../../cluster/register/upgrade.ts';
import { earlierSoftware, presentSoftware } from '../software-versions.ts';
import type { Fault } from './fault.ts';

export const versionFaults = {
  'another version': (cluster, random) => {
    const host = cluster.hosts[random.below(cluster.hosts.length)];
    if (host === undefined) return () => undefined;
    host.kill('for another version');
    host.install(host.software === earlierSoftware ? presentSoftware : earlierSoftware);
    return () => host.start();
  },
  'format level raised': ({ administrator }) => {
    administrator.change(`asks for format level ${presentSoftware.highest}`, raiseFormatLevel);
    return () => undefined;
  },
} as const satisfies Record<string, Fault>;
