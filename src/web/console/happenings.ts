/** What has happened between two pictures of the cluster, in sentences: so a takeover can be followed as it goes. */
import type { ClusterPicture, GroupPicture } from '../../admin/watching/cluster-picture.ts';

export interface Happening {
  readonly atMs: number;
  readonly level: 'good' | 'weak' | 'bad';
  readonly text: string;
}

/** The latest first; more than this nobody reads. */
export const MAX_HAPPENINGS = 100;

export function happeningsBetween(before: ClusterPicture, after: ClusterPicture): readonly Happening[] {
  const said: Omit<Happening, 'atMs'>[] = [...aboutHosts(before, after)];
  for (const group of after.groups) {
    const earlier = before.groups.find(({ name }) => name === group.name);
    if (earlier !== undefined) said.push(...aboutGroup(earlier, group));
  }
  return said.map((each) => ({ atMs: after.atMs, ...each }));
}

function aboutHosts(before: ClusterPicture, after: ClusterPicture): readonly Omit<Happening, 'atMs'>[] {
  return after.hosts.flatMap(({ name, isReachable }) => {
    const earlier = before.hosts.find((host) => host.name === name);
    if (earlier === undefined) return [good(`${name} joined the cluster.`)];
    if (earlier.isReachable === isReachable) return [];
    return [isReachable ? good(`${name} is responding again.`) : bad(`${name} stopped responding.`)];
  });
}

function aboutGroup(before: GroupPicture, after: GroupPicture): readonly Omit<Happening, 'atMs'>[] {
  const { shownName: name } = after;
  const [was, is] = [activeOf(before), activeOf(after)];
  const said: Omit<Happening, 'atMs'>[] = [];
  if (is !== undefined && is !== was) said.push(good(`${name} is now active on ${is}.`));
  if (is === undefined && was !== undefined)
    said.push(after.state === 'offline' ? weak(`${name} was taken offline.`) : bad(`${name} has no active copy.`));
  for (const copy of after.copies) {
    const earlier = before.copies.find((each) => each.name === copy.name);
    if (earlier === undefined || earlier.isInSync === copy.isInSync) continue;
    said.push(
      copy.isInSync
        ? good(`The copy of ${name} on ${copy.name} is in sync.`)
        : weak(`The copy of ${name} on ${copy.name} is out of sync.`),
    );
  }
  return said;
}

function activeOf({ copies }: GroupPicture): string | undefined {
  return copies.find(({ status }) => status === 'Active')?.name;
}

const good = (text: string) => ({ level: 'good', text }) as const;
const weak = (text: string) => ({ level: 'weak', text }) as const;
const bad = (text: string) => ({ level: 'bad', text }) as const;
