/** The settings that Enable-Archive and Set-Archive share, from parameters to the register. */
import type { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import { withArchive } from '../../cluster/register/configuration-changes.ts';
import type { AdminContext } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { DAY_MS, parseDuration, printDuration } from '../quantities.ts';
import { lineOfText, password } from '../schemas.ts';
import { untilSettingsHold } from '../until-obeyed.ts';
import { mustReachHistory } from './store-trial.ts';

const { leastMs, usualMs, mostMs } = adminLimits.archiveKeep;

export function settingParameters() {
  const setting = (description: string) => lineOfText(adminLimits.nameCharacters).describe(description).optional();
  return {
    Endpoint: setting("The address of an S3 store other than Amazon's, such as https://s3.example.com:9000."),
    Region: setting('The region of the bucket; us-east-1 unless set.'),
    AccessKeyId: setting('The ID of the access key for the bucket.'),
    SecretAccessKey: password
      .refine((text) => Buffer.byteLength(text) <= adminLimits.sealedPasswordBytes, 'it is too long')
      .describe('The secret of that access key.')
      .optional(),
    Keep: lineOfText(40)
      .refine(isKeepTime, `a time from ${leastMs / DAY_MS}d to ${mostMs / DAY_MS}d is expected, such as 30d`)
      .describe(
        `How far back any second can be restored, such as 90d or 8w; a number is days. ${usualMs / DAY_MS}d unless set.`,
      )
      .optional(),
  };
}

export type SettingParameters = z.output<z.ZodObject<ReturnType<typeof settingParameters>>>;
type Settings = Pick<ArchiveRecord, 'endpoint' | 'region' | 'accessKeyId' | 'sealedSecret' | 'keepMs'>;

function isKeepTime(text: string): boolean {
  const keepMs = parseDuration(text, DAY_MS) ?? 0;
  return keepMs >= leastMs && keepMs <= mostMs;
}

/** Only those that were given. */
export function givenSettings(context: AdminContext, parameters: SettingParameters): Partial<Settings> {
  const { Endpoint: endpoint, Region: region, AccessKeyId: accessKeyId, SecretAccessKey: secret } = parameters;
  const keepMs = parseDuration(parameters.Keep ?? '', DAY_MS);
  return {
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
    ...(accessKeyId !== undefined && { accessKeyId }),
    ...(secret !== undefined && { sealedSecret: context.sealSetting(secret) }),
    ...(keepMs !== undefined && { keepMs }),
  };
}

/** Of an archive that is enabled. The retention alone can be changed while the store is away. */
export async function changeSettings(
  context: AdminContext,
  before: ArchiveRecord,
  change: Partial<Settings>,
): Promise<void> {
  const cannot = 'Cannot change the archive';
  const { keepMs = before.keepMs, ...access } = change;
  const isRetentionAlone = change.keepMs !== undefined && Object.keys(access).length === 0;
  if (!isRetentionAlone) await mustReachHistory(context, { ...before, ...change }, cannot);
  await context.changeRegister((document) => {
    const { archive } = document;
    if (archive?.history !== before.history) throw changedMeanwhile(cannot);
    return withArchive(document, { ...archive, ...change });
  });
  if (keepMs < before.keepMs)
    context.reportProgress(`Warning: what is older than ${printDuration(keepMs)} will be removed from the archive`);
  await untilSettingsHold(context);
}

export function changedMeanwhile(cannot: string): Problem {
  return new Problem(
    'ArchiveChanged',
    `${cannot}: another command has enabled or disabled it meanwhile. See Get-Archive.`,
  );
}
