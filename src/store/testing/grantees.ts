/** Names grantees by their local ids, for tests that have only those. */
import { present } from '../../base/assert.ts';
import type { MailStore } from '../mail-store.ts';
import { ANYONE, EVERYONE, type Grantee, type RightsHolder } from '../mailbox-state.ts';

export function granteeById(store: Pick<MailStore, 'mailboxById'>, id: number): Grantee & RightsHolder {
  const { guid, address } = id === ANYONE ? EVERYONE : present(store.mailboxById(id), 'The test has made the mailbox');
  return { guid, address, groups: [] };
}
