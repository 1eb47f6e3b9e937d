/**
 * Two software versions, for runs with a rolling upgrade (N19). The current one is this source tree, and the previous
 * one reads only the previous format level. A run needs a kind of change that requires the highest level: here the
 * record that moves messages is treated as one.
 */
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../base/format-levels.ts';
import type { SoftwareFormats } from '../cluster/register/document-records.ts';
import { formatRange } from '../cluster/register/format-level.ts';
import { type RecordFormats, recordFormats } from '../store/record-formats.ts';

export type SimulatedSoftware = SoftwareFormats & RecordFormats;

/** The record kind of MessagesMoved. */
const LEARNT_KIND = 12;

function levelOf(kind: number): number | undefined {
  return kind === LEARNT_KIND ? HIGHEST_LEVEL : recordFormats.levelOf(kind);
}

export const earlierSoftware: SimulatedSoftware = {
  software: 'earlier',
  lowest: PREVIOUS_LEVEL,
  highest: PREVIOUS_LEVEL,
  levelOf: (kind) => (levelOf(kind) === HIGHEST_LEVEL ? undefined : levelOf(kind)),
};

export const presentSoftware: SimulatedSoftware = { software: 'present', ...formatRange, levelOf };
