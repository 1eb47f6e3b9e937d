/** Certificates by ACME as commands show them. */
import { temporaryProblem } from '../../base/problem.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { Column, Row } from '../command.ts';
import { isoTime } from '../objects.ts';
import { type CertificateState, internetHost } from './internet-methods.ts';

/** Problem('NotActive') */
export function acmeHost(document: RegisterDocument): string {
  const host = internetHost(document);
  if (host !== undefined) return host;
  const state = 'they are kept in a storage group, and none is mounted. See Get-ClusteredMailboxServerStatus';
  throw temporaryProblem('NotActive', `Cannot reach the certificates: ${state}.`);
}

export const acmeColumns: readonly Column[] = [
  { name: 'Name', type: 'text', description: 'The public name, or the domain whose web names it is for.' },
  { name: 'Status', type: 'text', description: 'Valid, Missing or Expired.' },
  { name: 'NotAfter', type: 'time', description: 'When it expires.' },
  { name: 'RenewAfter', type: 'time', description: 'When it is renewed.' },
  { name: 'CertificateDomains', type: 'list', description: 'The names that it is valid for.' },
  { name: 'Error', type: 'text', description: 'Why the last attempt failed.' },
];

export function acmeRow({ name, names, validToMs, renewMs, fault }: CertificateState): Row {
  return {
    Name: name,
    Status: validToMs === null ? 'Missing' : validToMs < Date.now() ? 'Expired' : 'Valid',
    NotAfter: isoTime(validToMs),
    RenewAfter: isoTime(renewMs),
    CertificateDomains: names,
    Error: fault,
  };
}
