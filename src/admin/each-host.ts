/** Sends a request to several hosts. An unreachable host causes a warning, not a failure. */
import { isProblem } from '../base/problem.ts';
import type { Method } from '../base/wire/method.ts';
import type { AdminContext } from './context.ts';

/** Returns the responses by host. `what` names the data for the warning, such as `the tracking log`. */
export async function askEachHost<Q, A>(
  context: AdminContext,
  { hosts, what }: { readonly hosts: readonly string[]; readonly what: string },
  method: Method<Q, A>,
  request: NoInfer<Q>,
): Promise<ReadonlyMap<string, A>> {
  const ask = async (host: string): Promise<[string, A][]> => {
    try {
      return [[host, await context.askHost(host, method, request)]];
    } catch (error) {
      if (!isProblem(error)) throw error;
      context.reportProgress(`Not shown: ${what} of ${host}. ${error.message}`);
      return [];
    }
  };
  return new Map((await Promise.all(hosts.map(ask))).flat());
}

/** The reachable hosts with one of the roles. The others are reported now, to avoid waiting for a hung host. */
export async function reachableWith(
  context: AdminContext,
  roles: readonly string[],
  what: string,
): Promise<{ readonly hosts: readonly string[]; readonly what: string }> {
  const reports = (await context.hostReports()).filter((report) => report.roles.some((role) => roles.includes(role)));
  for (const { host, reachable } of reports)
    if (!reachable) context.reportProgress(`Not shown: ${what} of ${host}, because that host does not answer.`);
  return { hosts: reports.filter(({ reachable }) => reachable).map(({ host }) => host), what };
}
