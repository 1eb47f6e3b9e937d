/** What a user enters in a CalDAV or CardDAV client. */
import { join } from 'node:path';
import type { Demo } from '../demo.ts';

export interface DavAccount {
  /** It has no path, so the client must discover the rest. */
  readonly origin: string;
  readonly caFile: string;
  readonly address: string;
  readonly password: string;
}

export async function newDavAccount(demo: Demo, address: string, parameters: object = {}): Promise<DavAccount> {
  const password = 'a password of hers';
  await demo.cmdlet('New-Mailbox', { Identity: address, Password: password, ...parameters });
  const origin = `https://${demo.description.address}:${demo.description.ports.selfService}`;
  return { origin, caFile: join(demo.folder, 'ca', 'ca.pem'), address, password };
}
