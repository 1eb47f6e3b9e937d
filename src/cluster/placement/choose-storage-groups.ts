/**
 * Chooses storage groups for new mailboxes. Rights work only within one group, and a message to several recipients in
 * one group is stored once. So a domain's mailboxes go where most of them are, while that group is below its targets.
 * The rest go to the group that is emptiest, has the most free space, and whose node serves the least else. Targets
 * never refuse a mailbox, since that would refuse its mail.
 */
import { hostOf } from '../copy-name.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { placementLimits as limits } from './limits.ts';
import { type GroupMeasure, hasFreeSpace, type Measures, nodeLoads, targetsOf, weightOf } from './measures.ts';

export interface MailboxRequest {
  /** In canonical form. */
  readonly domain: string;
  /** A shared mailbox is only useful in its users' storage group, so it goes there whatever the targets say. */
  readonly staysWithDomain?: boolean;
  /** The storage group that was requested for it. The domain's other mailboxes follow. */
  readonly storageGroup?: string | undefined;
}

export interface GroupChoice {
  /** One for each request. */
  readonly storageGroups: readonly string[];
  /** The measures as they will be with these mailboxes. */
  readonly measures: Measures;
  /**
   * `targets`: all storage groups have reached their targets, and some now exceed them. `room`: every disk is nearly
   * full.
   */
  readonly shortOf: 'targets' | 'room' | undefined;
}

interface Candidate {
  readonly name: string;
  readonly measure: GroupMeasure;
  readonly targetMailboxes: number;
  /** 1 when the storage group reaches the first of its targets. */
  readonly fullness: number;
}

/**
 * Undefined if a request needs a choice, and no storage group is measured and open to it. Similar requests are placed
 * together, so the time grows with domains times storage groups, not with the number of mailboxes.
 */
export function chooseStorageGroups(
  document: RegisterDocument,
  before: Measures,
  wishes: readonly MailboxRequest[],
): GroupChoice | undefined {
  const measures = { nodes: before.nodes, groups: new Map(before.groups) };
  const storageGroups = wishes.map(({ storageGroup = '' }) => storageGroup);
  for (const { storageGroup, domain } of wishes)
    if (storageGroup !== undefined) tally(measures.groups, storageGroup, domain, 1);
  const { names, isTight } = openGroups(document, measures);
  let shortOf: GroupChoice['shortOf'];
  for (const indexes of runsOf(wishes)) {
    if (names.length === 0) return undefined;
    const wish = wishes[indexes[0]!]!;
    for (let done = 0; done < indexes.length;) {
      const { name, places, isOverfull } = chooseOne(document, measures, names, wish, indexes.length - done);
      const taken = indexes.slice(done, done + places);
      for (const index of taken) storageGroups[index] = name;
      tally(measures.groups, name, wish.domain, taken.length);
      done += taken.length;
      shortOf = isTight ? 'room' : isOverfull ? 'targets' : shortOf;
    }
  }
  return { storageGroups, measures, shortOf };
}

export function isOpenToMailboxes({ storageGroups }: RegisterDocument, name: string): boolean {
  return Object.hasOwn(storageGroups, name) && storageGroups[name]?.provisioning?.isExcluded !== true;
}

/** The storage groups that may get mailboxes. If none has its disk reserve, those with the most free space. */
function openGroups(document: RegisterDocument, { groups }: Measures) {
  const open = [...groups].filter(
    ([name]) => isOpenToMailboxes(document, name) && document.storageGroups[name]?.mounted,
  );
  const roomy = open.filter(([, { freeBytes, sizeBytes }]) => hasFreeSpace(freeBytes, sizeBytes));
  const mostBytes = Math.max(...open.map(([, { freeBytes }]) => freeBytes ?? 0));
  const usable = roomy.length > 0 ? roomy : open.filter(([, { freeBytes }]) => (freeBytes ?? 0) >= mostBytes / 2);
  return { names: usable.map(([name]) => name), isTight: roomy.length === 0 };
}

/** Groups the indexes of similar requests. The largest groups come first, because small ones fit into what is left. */
function runsOf(wishes: readonly MailboxRequest[]): readonly (readonly number[])[] {
  const open = [...wishes.keys()].filter((index) => wishes[index]!.storageGroup === undefined);
  const runs = Map.groupBy(open, (index) => `${wishes[index]!.staysWithDomain === true} ${wishes[index]!.domain}`);
  return [...runs.values()].sort((one, other) => other.length - one.length);
}

/** Chooses a storage group for the next of `count` mailboxes. `places` is how many of them it takes, at least one. */
function chooseOne(
  document: RegisterDocument,
  measures: Measures,
  names: readonly string[],
  wish: MailboxRequest,
  count: number,
) {
  const candidates = names.map((name) => candidateOf(document, name, measures.groups.get(name)!));
  const least = Math.min(...candidates.map(({ fullness }) => fullness));
  const ceiling = least < 1 ? 1 : least * limits.overfullFactor;
  const loads = nodeLoads(document, measures);
  const ranked = candidates
    .map(({ name, measure, targetMailboxes, fullness }) => {
      const people = measure.domains.get(wish.domain) ?? 0;
      const left = fullness < ceiling ? Math.max(1, Math.ceil(ceiling * targetMailboxes) - measure.mailboxes) : 0;
      const places = wish.staysWithDomain === true && people > 0 ? count : Math.min(left, count);
      const served = loads.get(hostOf(document.storageGroups[name]?.active ?? ''))?.served ?? 0;
      const { sizeBytes, freeBytes } = measure;
      const ofDisk = freeBytes === null ? 0 : sizeBytes / (sizeBytes + freeBytes + 1);
      const cost = Math.max(fullness, ofDisk) + limits.neighbourWeight * (served - weightOf(measure));
      return { name, people, places, cost, isOverfull: least >= 1 };
    })
    .filter(({ places }) => places > 0);
  return ranked.sort((a, b) => b.people - a.people || b.places - a.places || a.cost - b.cost)[0]!;
}

function candidateOf(document: RegisterDocument, name: string, measure: GroupMeasure): Candidate {
  const { targetMailboxes, targetBytes } = targetsOf(document.storageGroups[name]!);
  const fullness = Math.max(measure.mailboxes / targetMailboxes, measure.sizeBytes / targetBytes);
  return { name, measure, targetMailboxes, fullness };
}

function tally(groups: Map<string, GroupMeasure>, name: string, domain: string, count: number): void {
  const measure = groups.get(name);
  if (measure === undefined) return;
  const domains = new Map(measure.domains).set(domain, (measure.domains.get(domain) ?? 0) + count);
  groups.set(name, { ...measure, mailboxes: measure.mailboxes + count, domains });
}
