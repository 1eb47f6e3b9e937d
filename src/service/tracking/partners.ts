/** Which host keeps the second copy of a host's tracking log and last logins: the next by name that responds. */
import { ignoreProblem } from '../../base/problem.ts';
import type { Method } from '../../base/wire/method.ts';

export interface Partners {
  readonly host: string;
  /** All hosts that run commands, with this one. A pure witness is not among them. */
  readonly members: () => readonly string[];
  /** False until the cluster has the format level for copies. */
  readonly mayCopy: () => boolean;
  readonly ask: <Q, A>(host: string, method: Method<Q, A>, request: NoInfer<Q>) => Promise<A>;
}

/** The members as a ring that begins at `name`, or where that host would be. */
export function ringFrom(members: readonly string[], name: string): readonly string[] {
  const sorted = members.toSorted();
  return [...sorted.filter((each) => each >= name), ...sorted.filter((each) => each < name)];
}

/** Tries the other hosts in turn. The health checks report one that does not respond. */
export async function sendToPartner(partners: Partners, send: (host: string) => Promise<unknown>): Promise<void> {
  const { host, members, mayCopy } = partners;
  if (!mayCopy()) return;
  for (const other of ringFrom(members(), host))
    if (other !== host && (await send(other).then(() => true, ignoreProblem))) return;
}
