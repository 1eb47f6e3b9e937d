/** Get-ExchangeCertificate: what each host shows to the other hosts and to clients, and until when. */
import { z } from 'zod';
import { declareCommand, type Row } from '../../command.ts';
import type { CertificateReport, HostCondition } from '../../context.ts';
import { certificateFault } from '../../monitoring/host-checks.ts';
import { hostNotFound, isoTime, sameName } from '../../objects.ts';
import { name } from '../../parameters/schemas.ts';

export const getExchangeCertificate = declareCommand({
  name: 'Get-ExchangeCertificate',
  synopsis: "Shows the hosts' TLS certificates and when they expire.",
  description:
    'One row for each certificate on a host: the one presented to other hosts, and the one presented to mail clients and browsers. Hosts that are unreachable are not shown.',
  parameters: () => z.strictObject({ Server: name('Only those of this host.').optional() }),
  positional: ['Server'],
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Server', type: 'text', description: 'The host.' },
    { name: 'ShownTo', type: 'text', description: 'Hosts or Clients.' },
    { name: 'Status', type: 'text', description: 'Valid, EndsSoon (within 30 days) or Invalid.' },
    { name: 'NotAfter', type: 'time', description: 'When it expires.' },
    { name: 'CertificateDomains', type: 'list', description: 'Names and addresses for which it is valid.' },
    { name: 'Error', type: 'text', description: 'What is wrong, and what to do.' },
    { name: 'NotBefore', type: 'time', description: 'When it becomes valid.' },
    { name: 'Subject', type: 'text', description: 'The subject of the certificate.' },
    { name: 'Issuer', type: 'text', description: 'Who signed it.' },
    { name: 'Thumbprint', type: 'text', description: 'The SHA-1 fingerprint of the certificate.' },
  ],
  table: ['Server', 'ShownTo', 'Status', 'NotAfter', 'CertificateDomains', 'Error'],
  examples: [
    { line: 'Get-ExchangeCertificate', what: 'Shows which certificate expires first, and any problems.' },
    { line: 'Get-ExchangeCertificate hub1 -Format List', what: 'Shows those of one host with issuer and thumbprint.' },
  ],
  handler: async (context, { Server: server }) => {
    const names = context.configuration.hosts.map((host) => host.name);
    const wanted = server === undefined ? undefined : sameName(names, server);
    if (server !== undefined && wanted === undefined) throw hostNotFound(server, names);
    const conditions = await context.hostConditions();
    return conditions
      .filter(({ host }) => wanted === undefined || host === wanted)
      .flatMap((condition) => condition.certificates.map((report) => rowOf(condition, report)));
  },
});

function rowOf({ host, wallMs }: HostCondition, report: CertificateReport): Row {
  const error = certificateFault(report, wallMs);
  const whenWrong = report.fault === null ? 'EndsSoon' : 'Invalid';
  return {
    Server: host,
    ShownTo: report.shownTo === 'hosts' ? 'Hosts' : 'Clients',
    Status: error === undefined ? 'Valid' : whenWrong,
    NotAfter: isoTime(report.validToMs),
    CertificateDomains: report.names,
    Error: error ?? null,
    NotBefore: isoTime(report.validFromMs),
    Subject: report.subject,
    Issuer: report.issuer,
    Thumbprint: report.thumbprint,
  };
}
