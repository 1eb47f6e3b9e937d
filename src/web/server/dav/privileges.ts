/** A user's rights as the privileges of RFC 3744, RFC 4791 6.1.1 and RFC 6638 6. */

import type { AccessLevel } from '../../../dav/protocol.ts';
import { EVERYONE_GUID } from '../../../mail/share-levels.ts';
import type { Exchange } from './exchange.ts';
import type { Resource } from './resources.ts';
import { hrefOf } from './urls.ts';
import { element, hrefElement } from './xml.ts';

const READ = ['D:read', 'D:read-current-user-privilege-set'];
const WRITE_OBJECTS = ['D:write-content', 'D:bind', 'D:unbind'];
const WRITE = ['D:write-properties', ...WRITE_OBJECTS];
const DELIVER = ['C:schedule-deliver-invite', 'C:schedule-deliver-reply', 'C:schedule-query-freebusy'];
const SEND = ['C:schedule-send-invite', 'C:schedule-send-reply', 'C:schedule-send-freebusy'];

/** A free/busy share can be read, but its events have only their times. */
const BY_LEVEL: Readonly<Record<AccessLevel, readonly string[]>> = {
  freeBusy: READ,
  read: READ,
  write: [...READ, ...WRITE_OBJECTS],
  manage: [...READ, 'D:write', ...WRITE],
};

function namesOf(resource: Resource): readonly string[] {
  if (resource.type === 'object')
    return namesOf(resource.parent).filter(
      (name) => !resource.object.isMasked || !['D:write', ...WRITE].includes(name),
    );
  if (resource.type === 'outbox') return [...READ, 'C:schedule-send', ...SEND];
  if (resource.type === 'home') {
    const isManager = resource.collections.some(({ access }) => access === 'manage');
    return isManager ? BY_LEVEL.manage : READ;
  }
  if (resource.type !== 'collection') return READ;
  if (resource.kind === 'scheduling')
    return [...READ, 'D:write-properties', 'D:unbind', 'C:schedule-deliver', ...DELIVER];
  return [...BY_LEVEL[resource.access], ...(resource.kind === 'calendar' ? ['C:read-free-busy'] : [])];
}

function printed(names: readonly string[]): string {
  return names.map((name) => element('D:privilege', element(name))).join('');
}

export function currentPrivileges(resource: Resource): string {
  return printed(namesOf(resource));
}

/** The user's own entry, and for a collection that she manages, its shares. The ACL method can change none of them. */
export async function accessControlList(resource: Resource, { dav, user }: Exchange): Promise<string> {
  const entry = (guid: string, names: readonly string[]): string => {
    const who = guid === EVERYONE_GUID ? element('D:authenticated') : hrefElement(hrefOf('principals', guid));
    const principal = element('D:principal', who);
    return element('D:ace', principal + element('D:grant', printed(names)) + element('D:protected'));
  };
  const own = entry(user.guid, namesOf(resource));
  if (resource.type !== 'collection' || resource.access !== 'manage' || resource.owner === undefined) return own;
  const { kind, name, owner } = resource;
  const shares = await dav.shares({ user, owner: owner.guid, collection: { kind, name } });
  return own + shares.map(({ guid, level }) => entry(guid, BY_LEVEL[level])).join('');
}

function supported(name: string, parts: readonly string[] = []): string {
  const description = element('D:description', name.replace(/^\w+:/, '').replaceAll('-', ' '), { 'xml:lang': 'en' });
  return element('D:supported-privilege', printed([name]) + description + parts.join(''));
}

const leaves = (names: readonly string[]): string[] => names.map((name) => supported(name));

export const SUPPORTED_PRIVILEGES = supported('D:all', [
  supported('D:read', leaves(['D:read-current-user-privilege-set', 'C:read-free-busy'])),
  supported('D:write', leaves(WRITE)),
  supported('C:schedule-deliver', leaves(DELIVER)),
  supported('C:schedule-send', leaves(SEND)),
]);
