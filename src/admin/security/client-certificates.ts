/** Finds the certificates for mail clients that an authority of the cluster has issued, as opposed to a public one. */
import type { CertificateReport, HostCondition } from '../context.ts';

export interface ShownCertificate {
  readonly host: string;
  readonly report: CertificateReport;
}

export function shownToClients(conditions: readonly HostCondition[]): readonly ShownCertificate[] {
  return conditions.flatMap(({ host, certificates }) =>
    certificates.filter(({ shownTo }) => shownTo === 'clients').map((report) => ({ host, report })),
  );
}

/** Also true for an authority that has been replaced. The names are those of platform/certificates/certificates.ts. */
export function isFromCluster({ subject, issuer }: Pick<CertificateReport, 'subject' | 'issuer'>): boolean {
  return /^O=[0-9a-f]{32}(, |\n)OU=authority\b/.test(issuer) && /\bOU=clients\b/.test(subject);
}
