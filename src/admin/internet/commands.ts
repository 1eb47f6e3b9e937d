/** The commands on how the internet sees the cluster: its name, DNS records and certificates. */
export { disableAcmeCertificate } from './commands/disable-acme-certificate.ts';
export { enableAcmeCertificate } from './commands/enable-acme-certificate.ts';
export { getAcmeCertificate } from './commands/get-acme-certificate.ts';
export { getDnsRecord } from './commands/get-dns-record.ts';
export { getInternetConfig } from './commands/get-internet-config.ts';
export { setInternetConfig } from './commands/set-internet-config.ts';
export { testDomain } from './commands/test-domain.ts';
