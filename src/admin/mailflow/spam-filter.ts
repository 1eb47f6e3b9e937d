/** The spam filter as administrators see it: the password of its controller, and its checks. */
import { Problem } from '../../base/problem.ts';
import type { HubSettings } from '../../cluster/register/register-document.ts';
import type { CheckResult } from '../check-result.ts';
import type { AdminContext, FrontEndReport } from '../context.ts';

/** Removing the controller also removes its password. Problem('ParameterInvalid' | 'KeyMissing') */
export async function sealedSpamPassword(
  context: AdminContext,
  { controller, secret }: { readonly controller: string | null | undefined; readonly secret: string | undefined },
  cannot: string,
): Promise<HubSettings> {
  if (secret === undefined) return controller === '' ? { sealedSpamPassword: '' } : {};
  const document = await context.register();
  if (!(controller ?? document.transport?.spamController))
    throw new Problem('ParameterInvalid', `${cannot}: the password is for a controller. Add -SpamFilterController.`);
  return { sealedSpamPassword: context.sealSetting(secret) };
}

/** rspamd does not tell whether it has a virus scanner, so that check is never said to have passed. */
export function spamChecks(server: string, frontEnds: readonly FrontEndReport[]): readonly CheckResult[] {
  const report = frontEnds.find(({ role }) => role === 'hub')?.spamFilter;
  if (report === undefined) return [];
  const filter = { server, check: 'SpamFilter', error: report.fault ?? undefined };
  return report.scanFault === null ? [filter] : [filter, { server, check: 'VirusScan', error: report.scanFault }];
}
