/** Which certificates the organisation should have, and when one is due. Pure. */
import { X509Certificate } from 'node:crypto';
import { webLabels } from '../../admin/internet/public-services.ts';
import type { StoredCertificate } from '../../copy-api/settings-methods.ts';

export interface WantedCertificate {
  /** The key under which it is stored: `server`, or a domain in ASCII. */
  readonly id: string;
  /** For people. */
  readonly name: string;
  /** Those of a domain go into its certificate only when DNS leads them here. */
  readonly names: readonly string[];
}

/** No domain is called so: it has no dot. */
export const SERVER_CERTIFICATE = 'server';

/** The server's first. */
export function wantedCertificates(fqdn: string, domains: readonly string[]): readonly WantedCertificate[] {
  return [
    { id: SERVER_CERTIFICATE, name: fqdn, names: [fqdn] },
    ...domains.map((domain) => ({ id: domain, name: domain, names: webLabels.map((label) => `${label}.${domain}`) })),
  ];
}

export interface CertificateTimes {
  readonly validToMs: number;
  readonly renewMs: number;
}

/** Due when a third of its lifetime is left: authorities shorten lifetimes, so no fixed number of days would do. */
export function timesOf({ certificate }: Pick<StoredCertificate, 'certificate'>): CertificateTimes {
  const { validFromDate, validToDate } = new X509Certificate(certificate);
  const validToMs = validToDate.getTime();
  return { validToMs, renewMs: Math.floor(validToMs - (validToMs - validFromDate.getTime()) / 3) };
}

/** `names`: those that can be validated now. */
export function isDue(
  stored: StoredCertificate | undefined,
  {
    names,
    directory,
    nowMs,
  }: { readonly names: readonly string[]; readonly directory: string; readonly nowMs: number },
): boolean {
  if (stored === undefined || stored.directory !== directory) return true;
  return nowMs >= stored.renewMs || names.some((name) => !stored.names.includes(name));
}

const MINUTE_MS = 60_000;

/** Let's Encrypt allows five failed validations of a name in an hour. Retry-After counts up to a week. */
export function retryDelayMs(failures: number, retryAfterMs: number): number {
  const ownMs = Math.min(15 * MINUTE_MS * 2 ** (failures - 1), 6 * 60 * MINUTE_MS);
  return Math.max(ownMs, Math.min(retryAfterMs, 7 * 24 * 60 * MINUTE_MS));
}
