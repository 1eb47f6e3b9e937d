/**
 * One failure makes many checks fail. People want to read what has happened, once, and what to do: a host that does not
 * answer comes first and takes with it what follows from it; the rest is told by kind.
 */
import { isFrontEnd } from '../../cluster/addresses/front-end-state.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import type { HostReport } from '../context.ts';
import { adviceFor } from './check-advice.ts';
import type { CheckPicture, Place, Trouble } from './cluster-picture.ts';

export function troublesOf(hosts: readonly HostReport[], checks: readonly CheckPicture[]): readonly Trouble[] {
  const dead = hosts.filter(({ reachable }) => !reachable);
  let open = checks.filter(({ error }) => error !== null);
  const troubles: Trouble[] = dead.map((host) => {
    const caused = open.filter((check) => followsFrom(host, check));
    open = open.filter((check) => !caused.includes(check));
    return {
      title: `${host.host} does not answer`,
      next: 'Start it. It catches up automatically.',
      page: `docs/failures/${pageOf(host)}.md`,
      details: caused.map(detailOf),
      places: [],
    };
  });
  const byTitle = Map.groupBy(open, ({ check }) => adviceFor(check).title);
  for (const same of byTitle.values()) {
    const [first] = same;
    if (first === undefined) continue;
    troubles.push({ ...adviceFor(first.check), details: same.map(detailOf), places: same.flatMap(placesOf) });
  }
  return troubles;
}

/** What a takeover looks like while it runs, and what is left to do after it. */
const afterNode: ReadonlySet<string> = new Set([
  'CmsGroup',
  'DBMountedFailover',
  'DatabaseRedundancy',
  'SGInitializing',
]);

/** A vote that is lost beside it is told apart: then the next failure stops everything. */
function followsFrom({ host, roles }: HostReport, { server, check, error }: CheckPicture): boolean {
  if (check === 'QuorumGroup') return false;
  if (afterNode.has(check)) return roles.includes('mailbox');
  return hostOf(server) === host || (error ?? '').includes(host);
}

function pageOf(host: HostReport): string {
  if (host.roles.includes('mailbox')) return 'passive-node-dead';
  return isFrontEnd(host) ? 'hub-dead' : 'witness-gone';
}

function placesOf({ server, storageGroups }: CheckPicture): readonly Place[] {
  return storageGroups.length === 0
    ? [{ server, storageGroup: null }]
    : storageGroups.map((storageGroup) => ({ server, storageGroup }));
}

function detailOf({ server, check, error }: CheckPicture): string {
  return `${check}, ${server}: ${error ?? ''}`;
}
