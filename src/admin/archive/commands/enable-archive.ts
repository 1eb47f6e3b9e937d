/**
 * Enable-Archive: starts archiving all storage groups to a bucket or share. The shell creates the key file before it
 * sends the command, so nothing is ever encrypted with a key that only the cluster has.
 */
import { z } from 'zod';
import { isProblem, Problem } from '../../../base/problem.ts';
import type { ResponseOf } from '../../../base/wire/method.ts';
import type { ArchiveRecord } from '../../../cluster/register/archive-record.ts';
import { withArchive } from '../../../cluster/register/configuration/configuration-changes.ts';
import { familyOf } from '../../../cluster/register/configuration/restored-record.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { adminLimits } from '../../limits.ts';
import { keyFileText, name } from '../../parameters/schemas.ts';
import { untilSettingsApplied } from '../../until-applied.ts';
import { archiveMethods } from '../archive-methods.ts';
import { changedMeanwhile, changeSettings, givenSettings, settingParameters } from '../archive-settings.ts';
import { anyNode, historyOf, mustReachHistory } from '../store-check.ts';

const CANNOT = 'Cannot enable the archive';

export const enableArchive = declareCommand({
  name: 'Enable-Archive',
  synopsis: 'Starts the continuous, encrypted backup of the cluster to a bucket or a share.',
  description:
    'From now on, the log of every storage group is sent to the archive within seconds, with a base from time to time, so that any point in time within -Keep can be restored. Everything is compressed, and encrypted with the key in -KeyFile; without that key nothing can be restored, so keep a copy away from the cluster. Every node tests access to the store first. Running the command again with the same location and key only applies the other settings.',
  parameters: () =>
    z.strictObject({
      To: name('s3://BUCKET/PATH, or the absolute path of a folder on a share that every node has mounted.'),
      KeyFile: keyFileText('The key that the archive is encrypted with.'),
      ...settingParameters(),
    }),
  positional: ['To', 'KeyFile'],
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ To: to }) => `Archive all storage groups to ${to}` },
  examples: [
    { line: 'Enable-Archive -To /mnt/nas/holdfast -KeyFile archive.key', what: 'Archives to a folder on a share.' },
    {
      line: 'Enable-Archive -To s3://backups/mail -KeyFile archive.key -Region eu-central-1 -AccessKeyId AKIAEXAMPLE -SecretAccessKey',
      what: 'Archives to a bucket, and prompts for the secret.',
    },
  ],
  handler: async (context, parameters) => {
    const { To: to, KeyFile: fileText } = parameters;
    const { archive } = await context.register();
    const request = { fileText, sealedKey: archive?.sealedKey ?? null };
    const { sealedKey, isSame } = await context.askHost(context.hostName, archiveMethods.sealKey, request);
    const settings = givenSettings(context, parameters);
    if (archive === undefined)
      return begin(context, { to, sealedKey, keepMs: adminLimits.archiveKeep.usualMs, ...settings });
    if (spelling(to) !== spelling(archive.to)) throw enabledAlready(`to ${archive.to}`, 'place');
    if (!isSame) throw enabledAlready('with another key', 'key');
    await changeSettings(context, archive, settings);
    context.reportProgress(`The archive in ${archive.to} was enabled already`);
  },
});

async function begin(context: AdminContext, wish: Omit<ArchiveRecord, 'history' | 'sinceMs'>): Promise<void> {
  const node = await anyNode(context, CANNOT);
  const { keepMs: _keepMs, drillIntervalMs: _intervalMs, ...access } = wish;
  const family = familyOf(await context.register());
  const begun = await context.askHost(node, archiveMethods.begin, { ...access, family });
  const archive = { ...wish, to: begun.to, history: begun.history, sinceMs: begun.sinceMs };
  try {
    await mustReachHistory(context, archive, CANNOT);
  } catch (error) {
    await abandon(context, node, archive);
    throw error;
  }
  try {
    await context.changeRegister((document) =>
      document.archive === undefined ? withArchive(document, archive) : undefined,
    );
  } catch (error) {
    // After any other failure the register may still have been changed to name the history.
    if (isProblem(error, 'NoQuorum')) await abandon(context, node, archive);
    throw error;
  }
  if ((await context.register()).archive?.history !== archive.history) {
    await abandon(context, node, archive);
    throw changedMeanwhile(CANNOT);
  }
  for (const warning of neighbours(begun)) context.reportProgress(`Warning: ${archive.to} ${warning}`);
  await untilSettingsApplied(context);
  context.reportProgress(`The first bases are being sent to ${archive.to}. Get-Archive shows the progress`);
}

/** Removes the unused history. A restore takes the newest history, and this one would be empty. */
async function abandon(context: AdminContext, node: string, archive: ArchiveRecord): Promise<void> {
  try {
    await context.askHost(node, archiveMethods.abandon, historyOf(archive));
  } catch (error) {
    if (!isProblem(error)) throw error;
    context.reportProgress(`Warning: delete the unused folder ${archive.to}/${archive.history}. ${error.message}`);
  }
}

function neighbours(begun: ResponseOf<typeof archiveMethods.begin>): readonly string[] {
  const { otherClusters, unreadableHistories, ownHistories } = begun;
  return [
    otherClusters.length > 0 &&
      `also has the archive of another cluster (${otherClusters.join(', ')}). It is left alone, but a restore will need --history. Use a separate path for each cluster`,
    unreadableHistories > 0 &&
      "also has an archive that this key does not open: another cluster's, or one with an earlier key. It is left alone",
    ownHistories > 0 &&
      `has an earlier archive of this cluster, which -Keep does not apply to. Keep it at least until the new history ${begun.history} has its bases. Before you delete a folder there, make sure that it is not another cluster's`,
  ].filter((warning) => warning !== false);
}

function spelling(to: string): string {
  return to.replace(/^s3:/i, 's3:').split('/').filter(Boolean).join('/');
}

function enabledAlready(how: string, what: string): Problem {
  const next = `To change the ${what}, run Disable-Archive first; what was archived so far needs the old location and key`;
  return new Problem('ArchiveEnabled', `${CANNOT}: it is enabled already, ${how}. ${next}.`);
}
