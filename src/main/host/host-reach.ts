/** Sees to it that people reach what this host serves (cluster/ownership/reach-watch.ts): whom it asks, and what. */
import type { CopyReport } from '../../admin/context.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { isDoor } from '../../cluster/addresses/door-state.ts';
import type { ClusterService } from '../../cluster/cluster-service.ts';
import type { CopyView } from '../../cluster/copy-control.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { type WatchedCopy, watchReach } from '../../cluster/ownership/reach-watch.ts';
import type { Periodical } from '../../cluster/run-periodically.ts';
import type { HostConfig } from '../../host/config.ts';
import type { HostCopies } from './host-copies.ts';
import type { HostLinks } from './host-links.ts';

const ANSWER_TIMEOUT_MS = 1_000;
/** Doors start again within this time, also on a busy machine. */
const DOORLESS_PATIENCE_MS = 15_000;

export interface HostReachOptions {
  readonly config: HostConfig;
  readonly cluster: ClusterService;
  readonly copies: HostCopies;
  readonly links: HostLinks;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Looks from now on. */
export function watchHostReach({ config, links, ...parts }: HostReachOptions): Periodical {
  return watchReach({
    ...parts,
    doorHosts: () => config.hosts.filter(isDoor).map(({ name }) => name),
    doorlessPatienceMs: DOORLESS_PATIENCE_MS,
    askView: (copy) => viewOf(links, copy),
  });
}

async function viewOf(links: HostLinks, { storageGroup, copy }: WatchedCopy): Promise<CopyView | undefined> {
  try {
    const reports = await links.ask(hostOf(copy), 'copy-report', {}, ANSWER_TIMEOUT_MS);
    const found = (reports as CopyReport[]).find((each) => each.host === copy && each.storageGroup === storageGroup);
    return found?.view ?? undefined;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
