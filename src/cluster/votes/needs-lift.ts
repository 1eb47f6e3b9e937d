/** The votes also serve a register of an earlier release, beside hosts that still run that release. */
import { PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { formatLevelOf } from '../register/format-level.ts';
import type { RegisterDocument } from '../register/register-document.ts';

/** Whether the level is too low for this version to serve at. */
export function needsLift(document: RegisterDocument): boolean {
  return formatLevelOf(document) < PREVIOUS_LEVEL;
}
