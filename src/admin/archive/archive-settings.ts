/** The settings that Enable-Archive and Set-Archive share, from parameters to the register. */

import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { DAY_MS } from '../../base/units.ts';
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import { withArchive } from '../../cluster/register/configuration/configuration-changes.ts';
import type { AdminContext } from '../context.ts';
import { adminLimits } from '../limits.ts';
import { parseDuration, printDuration } from '../parameters/quantities.ts';
import { lineOfText, password, SECRET_FORMAT } from '../parameters/schemas.ts';
import { untilSettingsApplied } from '../until-applied.ts';
import { mustReachHistory } from './store-check.ts';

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
    SessionToken: z
      .string()
      .max(adminLimits.tokenCharacters, `at most ${adminLimits.tokenCharacters} characters`)
      .regex(/^\s*[!-~]+\s*$/, 'one line of ASCII characters is expected')
      .meta({ format: SECRET_FORMAT })
      .describe('The session token of temporary credentials. A new access key without it removes the token.')
      .optional(),
    DrillInterval: lineOfText(40)
      .refine((text) => isWithin(text, adminLimits.drillInterval), 'a time from 1h to 365d is expected, such as 30d')
      .describe(
        'The time between two drills, each of which downloads a base, such as 30d; a number is days. 7d unless set.',
      )
      .optional(),
    Keep: lineOfText(40)
      .refine(
        (text) => isWithin(text, adminLimits.archiveKeep),
        `a time from ${leastMs / DAY_MS}d to ${mostMs / DAY_MS}d is expected, such as 30d`,
      )
      .describe(
        `How far back a point-in-time restore can go, such as 90d or 8w; a number is days. ${usualMs / DAY_MS}d unless set.`,
      )
      .optional(),
  };
}

export type SettingParameters = z.output<z.ZodObject<ReturnType<typeof settingParameters>>>;
type Settings = Pick<
  ArchiveRecord,
  'endpoint' | 'region' | 'accessKeyId' | 'sealedSecret' | 'sealedToken' | 'keepMs' | 'drillIntervalMs'
>;

function isWithin(text: string, bounds: { readonly leastMs: number; readonly mostMs: number }): boolean {
  const ms = parseDuration(text, DAY_MS) ?? 0;
  return ms >= bounds.leastMs && ms <= bounds.mostMs;
}

/** Returns only the settings that were given. */
export function givenSettings(context: AdminContext, parameters: SettingParameters): Partial<Settings> {
  const token = parameters.SessionToken?.trim();
  const drillIntervalMs = parseDuration(parameters.DrillInterval ?? '', DAY_MS);
  const { Endpoint: endpoint, Region: region, AccessKeyId: accessKeyId, SecretAccessKey: secret } = parameters;
  const keepMs = parseDuration(parameters.Keep ?? '', DAY_MS);
  return {
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
    ...(accessKeyId !== undefined && { accessKeyId }),
    ...(secret !== undefined && { sealedSecret: context.sealSetting(secret) }),
    ...(token !== undefined && { sealedToken: context.sealSetting(token) }),
    ...(keepMs !== undefined && { keepMs }),
    ...(drillIntervalMs !== undefined && { drillIntervalMs }),
  };
}

/** A session token belongs to one access key. */
function changed(archive: ArchiveRecord, change: Partial<Settings>): ArchiveRecord {
  const { sealedToken: _token, ...withoutToken } = archive;
  const isOtherKey = change.accessKeyId !== undefined && change.accessKeyId !== archive.accessKeyId;
  return { ...(isOtherKey ? withoutToken : archive), ...change };
}

/** Changes an enabled archive. The retention and the drill interval can be changed while the store is unreachable. */
export async function changeSettings(
  context: AdminContext,
  before: ArchiveRecord,
  change: Partial<Settings>,
): Promise<void> {
  const cannot = 'Cannot change the archive';
  const { keepMs = before.keepMs, drillIntervalMs, ...access } = change;
  const isScheduleAlone = (change.keepMs ?? drillIntervalMs) !== undefined && Object.keys(access).length === 0;
  if (!isScheduleAlone) await mustReachHistory(context, changed(before, change), cannot);
  await context.changeRegister((document) => {
    const { archive } = document;
    if (archive?.history !== before.history) throw changedMeanwhile(cannot);
    return withArchive(document, changed(archive, change));
  });
  if (keepMs < before.keepMs)
    context.reportProgress(`Warning: data older than ${printDuration(keepMs)} will be removed from the archive`);
  await untilSettingsApplied(context);
}

export function changedMeanwhile(cannot: string): Problem {
  return new Problem(
    'ArchiveChanged',
    `${cannot}: another command has enabled or disabled it meanwhile. See Get-Archive.`,
  );
}
