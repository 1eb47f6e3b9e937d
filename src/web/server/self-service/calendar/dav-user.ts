/** The session's user, as the actions for calendars and contacts present her to a `DavClient`. */
import * as v from 'valibot';
import { Problem } from '../../../../base/problem.ts';
import { text } from '../../../../base/wire/schemas.ts';
import { mailboxGuid } from '../../../../copy-api/copy-protocol.ts';
import type { DavUser, Target } from '../../../../dav/protocol.ts';
import { MAX_COLLECTION_NAME_BYTES } from '../../../../mail/limits.ts';
import { declaring } from '../../declare-action.ts';
import type { Visit } from '../action.ts';

/** The table of actions imports this folder, so importing its `action` would create a cycle. */
export const action = declaring<Visit>();

/** How the page names a calendar or an address book. `owner` is the GUID of its mailbox. */
export const collectionRef = v.object({
  owner: mailboxGuid,
  kind: v.picklist(['calendar', 'addressBook']),
  name: text(MAX_COLLECTION_NAME_BYTES),
});
export type CollectionRef = v.InferOutput<typeof collectionRef>;

/** The page chooses it once for each change, and repeats it in every retry. */
export const idempotencyKey = v.pipe(v.string(), v.regex(/^[\w-]{16,48}$/));

/** Calendars and contacts are part of the webmail, so they are off wherever JMAP is. Problem('PermissionDenied') */
export function davUser({
  settings,
  stored,
  mailbox,
  address,
  place,
}: Pick<Visit, 'settings' | 'stored' | 'mailbox' | 'address' | 'place'>): DavUser {
  if (!settings().isJmapEnabled || stored.account.disabledProtocols?.includes('JMAP'))
    throw new Problem(
      'PermissionDenied',
      'Cannot open calendars and contacts: the webmail is off. Ask an administrator.',
    );
  return { guid: mailbox.owner.guid, address, remoteAddress: place.remoteAddress };
}

export function targetOf(visit: Visit, { owner, kind, name }: CollectionRef): Target {
  return { user: davUser(visit), owner, collection: { kind, name } };
}
