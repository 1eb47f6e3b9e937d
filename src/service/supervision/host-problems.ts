/** Why a host carries out no command, with what to do. */
import { Problem, temporaryProblem } from '../../base/problem.ts';

export function evicted(host: string): Problem {
  return new Problem(
    'HostEvicted',
    `Cannot read the cluster register from ${host}: it was evicted from the cluster. Ask another host; Add-ClusterNode adds it again.`,
  );
}

/** Other hosts let a witness change nothing. */
export function onlyVotes(host: string): Problem {
  return temporaryProblem(
    'HostOnlyVotes',
    `Cannot carry out commands on ${host}: it runs nothing but its vote, and no other host answered. Start one.`,
  );
}
