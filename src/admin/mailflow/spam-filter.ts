/** The spam filter as administrators see it: the password of its controller, and its checks. */
import { Problem } from '../../base/problem.ts';
import type { HubSettings, RegisterDocument } from '../../cluster/register/register-document.ts';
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
  const { spamFilter: filter, spamTraining: training } = frontEnds.find(({ role }) => role === 'hub') ?? {};
  return [
    ...(filter ? [{ server, check: 'SpamFilter', error: filter.fault ?? undefined }] : []),
    ...(filter?.scanFault ? [{ server, check: 'VirusScan', error: filter.scanFault }] : []),
    ...(training ? [{ server, check: 'SpamTraining', error: training.fault ?? undefined }] : []),
  ];
}

/** `none` counts too: an administrator who sets it filters elsewhere, or has decided against it. */
export function isFilterConfigured(transport: HubSettings | undefined): boolean {
  return typeof transport?.spamFilter === 'string';
}

/** A cluster without a public name, such as the demo, expects no mail from the internet. */
export function spamProtectionChecks(document: RegisterDocument): readonly CheckResult[] {
  if (isFilterConfigured(document.transport) || !document.internet?.fqdn) return [];
  const error =
    'no filter scans incoming mail: install rspamd and redis-server on each hub, and run Set-TransportConfig -SpamFilter http://127.0.0.1:11333 -SpamFilterController http://127.0.0.1:11334. If a gateway filters the mail, give -SpamFilter none';
  return Object.keys(document.clusteredMailboxServers).map((server) => ({ server, check: 'SpamProtection', error }));
}
