/**
 * Format levels let hosts with different software versions agree on formats (C11): kinds of records, frames between
 * copies, fields of the register. Each version reads a range of levels. The register holds the level at which the
 * cluster writes. Until it rises (upgrade.ts), a host can still be downgraded.
 *
 * A level only rises, and never above what every member has announced in the register. A host that cannot read it does
 * not join. Both are decided on the same document, so whichever comes first is seen by the other.
 */
import { FIRST_LEVEL, HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { hostOf } from '../copy-name.ts';
import type { FormatRange, SoftwareFormats } from './document-records.ts';
import { member, type RegisterDocument } from './register-document.ts';

/** The levels at which this version runs. It opens the data of every level. */
export const formatRange: FormatRange = { lowest: PREVIOUS_LEVEL, highest: HIGHEST_LEVEL };

export function formatLevelOf(document: RegisterDocument): number {
  return document.formatLevel ?? FIRST_LEVEL;
}

/** Whether the level is too low for this version to serve at. Its hosts then wait (service/upgrade/lift-wait.ts). */
export function needsLift(document: RegisterDocument): boolean {
  return formatLevelOf(document) < PREVIOUS_LEVEL;
}

type Announcement = { readonly formats?: SoftwareFormats | undefined } | undefined;

export function announcedBy(node: Announcement): FormatRange {
  return node?.formats ?? { lowest: FIRST_LEVEL, highest: FIRST_LEVEL };
}

/** The build is appended as SemVer build metadata. */
export function softwareName(version: string, build: string | undefined): string {
  return build === undefined ? version : `${version}+${build}`;
}

export function softwareOf(node: Announcement): { version: string | null; build: string | null } {
  const [version = null, build = null] = node?.formats?.software.split('+') ?? [];
  return { version, build };
}

export function reads({ lowest, highest }: FormatRange, level: number): boolean {
  return level >= lowest && level <= highest;
}

/** Every host that has or may get a copy; in alphabetical order. */
export function membersOf(document: RegisterDocument): readonly string[] {
  const copies = Object.values(document.storageGroups).flatMap((group) => group.copies.map(hostOf));
  const machines = Object.values(document.clusteredMailboxServers).flatMap((server) => server.redundantMachines);
  return [...new Set([...copies, ...machines])].sort();
}

/** Members that would be shut out if the cluster wrote at `level`. */
export function hostsNotReading(document: RegisterDocument, level: number): readonly string[] {
  return membersOf(document).filter((host) => !reads(announcedBy(member(document.nodes, host)), level));
}

/** Hosts of earlier versions would not know what is written from `needed` on. Problem('FormatLevelTooLow') */
export function mustWriteLevel(document: RegisterDocument, needed: number, cannot: string, instead = ''): void {
  const level = formatLevelOf(document);
  if (level >= needed) return;
  throw new Problem(
    'FormatLevelTooLow',
    `${cannot}: that needs format level ${needed}, and the cluster writes at ${level}. When every host is updated, run Set-ClusterVersion.${instead && ` ${instead}`}`,
  );
}

/** Why a host with software of `range` must stay out of this cluster, or undefined. */
export function unreadableLevel(document: RegisterDocument, host: string, range: FormatRange): Problem | undefined {
  const level = formatLevelOf(document);
  if (reads(range, level)) return undefined;
  return new Problem(
    'FormatLevelUnreadable',
    `Cannot join the cluster as ${host}: it writes at format level ${level}, and this version of the software reads ${range.lowest} to ${range.highest}. Install a version that reads it; Get-ClusterVersion on another host shows which one runs there.`,
  );
}
