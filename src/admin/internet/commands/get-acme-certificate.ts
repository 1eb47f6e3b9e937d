/** Get-AcmeCertificate: the certificates obtained by ACME, and their renewal status. */
import { declareCommand } from '../../command.ts';
import { acmeColumns, acmeHost, acmeRow } from '../acme-certificates.ts';
import { internetMethods } from '../internet-methods.ts';

export const getAcmeCertificate = declareCommand({
  name: 'Get-AcmeCertificate',
  synopsis: 'Shows the TLS certificates obtained by ACME, and when they are renewed.',
  description:
    'Shows nothing while ACME is off. Get-ExchangeCertificate shows which certificate each host presents to clients.',
  permission: 'View-Only Administrator',
  columns: acmeColumns,
  examples: [{ line: 'Get-AcmeCertificate', what: 'Shows each certificate, and why a renewal has failed.' }],
  handler: async (context) => {
    const document = await context.register();
    if (!document.internet?.acme) return [];
    return (await context.askHost(acmeHost(document), internetMethods.certificates, undefined)).map(acmeRow);
  },
});
