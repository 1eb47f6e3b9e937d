/**
 * Set-ClusterVersion: completes an upgrade. From then on, records are written that the previous version cannot read.
 */

import { z } from 'zod';
import { neededLevel } from '../../../base/format-levels.ts';
import { Problem } from '../../../base/problem.ts';
import {
  formatLevelOf,
  highestCommonLevel,
  hostsNotReading,
  raiseFormatLevel,
} from '../../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../../cluster/register/register-document.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { moveDomainsToRegister } from '../../domains/accepted-domains.ts';
import { storageGroupsOf } from '../../objects.ts';
import { spreadOrganisation } from '../../organisation.ts';
import { force } from '../../parameters/schemas.ts';
import { bindPostmaster } from '../../recipients/postmaster.ts';
import { migrateReferences } from '../../recipients/reference-migration.ts';
import { untilServed } from '../../until-applied.ts';
import { frontEndsBehind } from '../hosts-behind.ts';
import { introduceSecretsKeyMethod } from '../secrets-key-method.ts';

const WITNESS_LOG_OFF =
  'The witness log is off, so new mail is on one machine while one of two nodes is off. Turn it on with Set-Cluster -WitnessLog:true';

export const setClusterVersion = declareCommand({
  name: 'Set-ClusterVersion',
  synopsis: 'Raises the format level of the cluster after an upgrade.',
  description:
    'Completes an upgrade: the cluster starts writing the formats of the installed version. This is irreversible: a host whose version does not support the new level can no longer join. Refused while a host with copies reports that it does not support the level, or a hub or access host runs an earlier version or is unreachable. Each storage group starts a new epoch in place, which clients see as a short pause.',
  parameters: () =>
    z.strictObject({
      FormatLevel: z
        .number()
        .int()
        .min(1)
        .describe('The level. Default: the highest that every host supports.')
        .optional(),
      Force: force,
    }),
  positional: ['FormatLevel'],
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ FormatLevel: level }) =>
      `Raise the format level of the cluster${level === undefined ? '' : ` to ${level}`}, irreversibly`,
  },
  examples: [{ line: 'Set-ClusterVersion', what: 'Raises the level as far as the installed versions allow.' }],
  handler: async (context, { FormatLevel: wanted }) => {
    const document = await context.register();
    const level = wanted ?? highestCommonLevel(document);
    refuseUnlessRise(document, level);
    const behind = await frontEndsBehind(context, document, level);
    if (behind.length > 0)
      throw new Problem('FormatLevelNotRead', `Cannot raise the format level to ${level}: ${behind.join(' ')}`);
    const isRaised = await context.changeRegister((current) => raiseFormatLevel(current, level));
    if (!isRaised) refuseUnlessRise(await context.register(), level);
    context.reportProgress(`The cluster writes at format level ${level} from now on`);
    await moveDomainsToRegister(context);
    await untilServed(context, Object.keys(document.storageGroups), document);
    if (level >= neededLevel.organisation) await spreadOrganisation(context);
    await bindPostmaster(context);
    if (level >= neededLevel.recipientGuids) await bindReferences(context, document);
    if (level >= neededLevel.secretsKey) await introduceSecretsKey(context, document);
    if (level >= neededLevel.witnessLog && document.keepsWitnessLogs !== true) context.reportProgress(WITNESS_LOG_OFF);
  },
});

async function introduceSecretsKey(context: AdminContext, { archive }: RegisterDocument): Promise<void> {
  const absent = await context.askHost(context.hostName, introduceSecretsKeyMethod, undefined);
  context.reportProgress(
    absent.length === 0
      ? "The register's secrets are sealed with secrets.key, which a witness does not have"
      : `Warning: the register's secrets are sealed with secrets.key once these hosts run again: ${absent.join(', ')}. The check SharedKeys fails until then.`,
  );
  if (archive?.accessKeyId === undefined) return;
  context.reportProgress(
    "Warning: old images of a witness's disk still reveal the archive's S3 credentials. Once secrets.key is in use, set new ones with Set-Archive, and revoke the old ones.",
  );
}

async function bindReferences(context: AdminContext, document: RegisterDocument): Promise<void> {
  const { isComplete, warnings } = await migrateReferences(context, storageGroupsOf(document));
  for (const warning of warnings) context.reportProgress(warning);
  if (isComplete) return;
  context.reportProgress(
    'Warning: some members and forwarding targets are still stored by address, because a storage group does not answer. They are converted when it does. Do not reuse an address until then.',
  );
}

function refuseUnlessRise(document: RegisterDocument, level: number): void {
  const present = formatLevelOf(document);
  if (level <= present) {
    throw new Problem(
      'FormatLevelNotRaised',
      `Cannot raise the format level: it is ${present} already, and cannot be lowered. Get-ClusterVersion shows what each host reads.`,
    );
  }
  const hosts = hostsNotReading(document, level);
  if (hosts.length === 0) return;
  throw new Problem(
    'FormatLevelNotRead',
    `Cannot raise the format level to ${level}: ${hosts.join(', ')} cannot read it. Upgrade Holdfast there, and start it once.`,
  );
}
