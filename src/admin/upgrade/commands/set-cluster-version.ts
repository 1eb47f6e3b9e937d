/** Set-ClusterVersion: finishes an upgrade at once, or holds it. */

import { z } from 'zod';
import { HIGHEST_LEVEL } from '../../../base/format-levels.ts';
import { Problem } from '../../../base/problem.ts';
import { MAX_NODES } from '../../../cluster/limits.ts';
import { formatLevelOf, needsLift } from '../../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../../cluster/register/register-document.ts';
import { holdUpgrade, nodesNotJoined, pendingConversions } from '../../../cluster/register/upgrade.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { flag, force, name } from '../../parameters/schemas.ts';
import { untilServed, untilSettingsApplied } from '../../until-applied.ts';
import { describePending, runConversions } from '../conversions.ts';
import { describeBehind, hostsBehind } from '../hosts-behind.ts';
import { raiseLevel } from '../raise-level.ts';

const CANNOT = 'Cannot raise the format level';

export const setClusterVersion = declareCommand({
  name: 'Set-ClusterVersion',
  synopsis: 'Finishes an upgrade at once, or holds it.',
  description:
    'Raises the format level, which otherwise happens a day after the last host runs the new version. This is irreversible: a host of an earlier version can no longer join. Protections that were never set get the defaults of a new cluster. Refused while a host runs an earlier version or does not answer. Each storage group starts a new epoch in place, which clients see as a short pause. The command can be repeated, and succeeds if nothing is left to do.',
  parameters: () =>
    z.strictObject({
      FormatLevel: z.number().int().min(1).describe('The level. Default: that of the installed version.').optional(),
      Hold: flag('Keeps the level until the command runs again, so that hosts can still be downgraded.'),
      Without: z
        .array(name('A host.'))
        .min(1)
        .max(MAX_NODES)
        .describe('Dead hosts to go on without. Each needs the new version before it can return.')
        .optional(),
      Force: force,
    }),
  positional: ['FormatLevel'],
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ FormatLevel: level, Hold: isHeld }) => {
      if (isHeld) return 'Hold the upgrade';
      return `Raise the format level of the cluster${level === undefined ? '' : ` to ${level}`}, irreversibly`;
    },
  },
  examples: [
    { line: 'Set-ClusterVersion', what: 'Finishes the upgrade now.' },
    { line: 'Set-ClusterVersion -Hold', what: 'Keeps the way back open for longer than a day.' },
    { line: 'Set-ClusterVersion -Without mbx01-node2', what: 'Finishes it although that node is dead.' },
  ],
  handler: async (context, { FormatLevel: wanted, Hold: isHeld, Without: without }) => {
    if (!isHeld) return await finish(context, wanted ?? HIGHEST_LEVEL, without ?? []);
    if (wanted !== undefined || without !== undefined)
      throw new Problem('ParameterInvalid', 'Cannot run Set-ClusterVersion: give -Hold alone, or leave it out.');
    await hold(context);
  },
});

async function hold(context: AdminContext): Promise<void> {
  await context.changeRegister((document) => {
    mustBeRolling(document);
    return holdUpgrade(document);
  });
  context.reportProgress('The upgrade is held. The check ClusterVersion fails until Set-ClusterVersion finishes it');
}

function mustBeRolling(document: RegisterDocument): void {
  const level = formatLevelOf(document);
  if (level < HIGHEST_LEVEL && !needsLift(document)) return;
  const state = needsLift(document)
    ? `this version serves nothing at format level ${level}. To go back, install the earlier version again`
    : `the cluster writes at format level ${level} already. To go back, restore a backup with the earlier version`;
  throw new Problem('FormatLevelNotRaised', `Cannot hold the upgrade: ${state}.`);
}

async function finish(context: AdminContext, wanted: number, without: readonly string[]): Promise<void> {
  const before = await context.register();
  const level = formatLevelOf(before);
  if (wanted < level)
    throw new Problem('FormatLevelNotRaised', `${CANNOT}: it is ${level} already, and cannot be lowered.`);
  if (wanted > level) await raise(context, before, wanted, without);
  else context.reportProgress(`The cluster writes at format level ${level} already`);
  const document = await context.register();
  if (pendingConversions(document).length === 0) return;
  await untilServed(context, Object.keys(document.storageGroups), wanted > level ? before : undefined);
  const left = await runConversions(context);
  if (left.length > 0) context.reportProgress(`Warning: ${describePending(left)}. That happens by itself.`);
}

async function raise(
  context: AdminContext,
  document: RegisterDocument,
  wanted: number,
  without: readonly string[],
): Promise<void> {
  const refusal = (state: string) => new Problem('FormatLevelNotRead', `${CANNOT} to ${wanted}: ${state}`);
  if (wanted !== HIGHEST_LEVEL) throw refusal(`this version raises it to ${HIGHEST_LEVEL}. Leave -FormatLevel out.`);
  const reports = await context.hostReports();
  const behind = hostsBehind(document, reports);
  const unknown = without.find((host) => ![...reports, ...behind].some((each) => each.host === host));
  if (unknown !== undefined) throw refusal(`the cluster has no host ${unknown}. Correct -Without.`);
  const blocking = behind.filter(({ host, isRunning }) => isRunning || !without.includes(host));
  if (blocking.length > 0) throw refusal(describeBehind(blocking));
  const dead = behind.map(({ host }) => host);
  if (await raiseLevel(context, { without: dead })) return await untilSettingsApplied(context);
  const current = await context.register();
  if (formatLevelOf(current) >= HIGHEST_LEVEL) return;
  const nodes = nodesNotJoined(current).filter((host) => !dead.includes(host));
  throw refusal(`${nodes.join(', ')} has not joined the cluster with the new version yet. Run the command again.`);
}
