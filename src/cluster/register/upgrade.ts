/**
 * The register's changes during an upgrade (docs/operations/upgrade.md). One change raises the format level, turns on
 * the protections that no administrator has decided on, and lists the conversions that are due. So no failure can leave
 * a cluster at the new level without its protections, or forget a conversion.
 */
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { advisedSendingLimits } from '../../settings/transport-settings.ts';
import { formatLevelOf, hostsNotReading, needsLift } from './format-level.ts';
import type { RegisterDocument, UpgradeRecord } from './register-document.ts';

type Changed = RegisterDocument | undefined;

/** In the order in which they run (admin/upgrade/conversions.ts). The names are stored. */
export const conversions = ['domains', 'organisation', 'postmaster', 'references', 'secrets key'] as const;
export type Conversion = (typeof conversions)[number];

/** For a new cluster and an upgraded one alike. Nothing here may open a port or publish data. */
export function withDefaultProtections(document: RegisterDocument): RegisterDocument {
  const { keepsWitnessLogs = true, transport } = document;
  const sendingLimits = transport?.sendingLimits ?? advisedSendingLimits;
  return { ...document, keepsWitnessLogs, transport: { ...transport, sendingLimits } };
}

/** The document at this version's level. The caller knows that no host of an earlier version uses it. */
export function upgraded(document: RegisterDocument): RegisterDocument {
  if (formatLevelOf(document) >= HIGHEST_LEVEL) return document;
  return { ...withDefaultProtections(document), formatLevel: HIGHEST_LEVEL, upgrade: { pending: conversions } };
}

/**
 * The nodes whose entry in the register is still that of an earlier version. Nodes announce nothing in a register that
 * needs a lift, so there the caller's survey of the hosts decides alone.
 */
export function nodesNotJoined(document: RegisterDocument): readonly string[] {
  return needsLift(document) ? [] : hostsNotReading(document, HIGHEST_LEVEL);
}

/** Undefined if the level is raised already, or a node that is not in `without` has not joined with this version. */
export function raiseFormatLevel(document: RegisterDocument, without: readonly string[] = []): Changed {
  if (formatLevelOf(document) >= HIGHEST_LEVEL) return undefined;
  if (nodesNotJoined(document).some((host) => !without.includes(host))) return undefined;
  return { ...upgraded(document), version: document.version + 1 };
}

/** Undefined if nothing changes, or the level is raised already. */
export function holdUpgrade(document: RegisterDocument): Changed {
  if (document.upgrade?.isHeld === true || formatLevelOf(document) >= HIGHEST_LEVEL) return undefined;
  return withRecord(document, { ...document.upgrade, isHeld: true });
}

/** Records since when every host runs this version. Without `readyMs`, one of them does not. */
export function setReady(document: RegisterDocument, readyMs: number | undefined): Changed {
  const { readyMs: before, ...others } = document.upgrade ?? {};
  if (before === readyMs || formatLevelOf(document) >= HIGHEST_LEVEL) return undefined;
  return withRecord(document, { ...others, ...(readyMs !== undefined && { readyMs }) });
}

export function pendingConversions({ upgrade }: RegisterDocument): readonly Conversion[] {
  return conversions.filter((name) => upgrade?.pending?.includes(name));
}

export function finishConversion(document: RegisterDocument, name: Conversion): Changed {
  const { pending: before = [], ...others } = document.upgrade ?? {};
  if (!before.includes(name)) return undefined;
  const pending = before.filter((each) => each !== name);
  return withRecord(document, { ...others, ...(pending.length > 0 && { pending }) });
}

function withRecord({ upgrade: _before, ...document }: RegisterDocument, upgrade: UpgradeRecord): RegisterDocument {
  return { ...document, version: document.version + 1, ...(Object.keys(upgrade).length > 0 && { upgrade }) };
}
