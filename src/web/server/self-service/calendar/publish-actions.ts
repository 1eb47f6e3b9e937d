/** The webmail's actions that show, set, renew and end the secret URL of a calendar. All can be repeated. */
import * as v from 'valibot';
import { Problem } from '../../../../base/problem.ts';
import { text } from '../../../../base/wire/schemas.ts';
import { publishedDetail } from '../../../../dav/protocol.ts';
import { publishedPath, SECRET_BYTES } from '../../../../dav/publishing/published-path.ts';
import type { Publication } from '../../../../settings/mailbox-settings.ts';
import { action, collectionRef as collection, targetOf } from './dav-user.ts';

export interface ShownPublication {
  readonly detail: Publication['detail'];
  /** Null until the user has confirmed her password. */
  readonly path: string | null;
}

/** What the form has seen published: its detail, or null for nothing. */
const version = v.nullish(publishedDetail);
const source = 'self-service';

export const publishActions = {
  /** The URL gives lasting access, so a session alone does not get it where passwords have to be confirmed. */
  publication: action({ collection }, async (visit, given) => {
    const target = targetOf(visit, given.collection);
    const found = await visit.dav.call('publication', target);
    const confirmsPassword = visit.settings().confirmsPassword && !visit.stored.account.isProviderOnly;
    const isAllowed = visit.accountPolicy().allowsPublishing;
    const isShown = isAllowed && !visit.settings().confirmsPassword;
    const published: ShownPublication | null = found && {
      detail: found.detail,
      path: isShown ? publishedPath({ owner: target.owner, secret: found.secret }) : null,
    };
    return { isAllowed, confirmsPassword, published };
  }),
  publish: action(
    { collection, detail: publishedDetail, renews: v.boolean(), version, password: v.optional(text(4_096)) },
    async (visit, { detail, renews, ...given }): Promise<ShownPublication | null> => {
      const target = targetOf(visit, given.collection);
      if (!visit.accountPolicy().allowsPublishing)
        throw new Problem(
          'PublishingForbidden',
          'Cannot publish the calendar: your organisation does not allow it. Ask an administrator.',
        );
      if (visit.settings().confirmsPassword) await visit.logins.confirm(visit, given.password, visit.place);
      const current = (await visit.dav.call('publication', target))?.detail ?? null;
      // A form that only asks for the link must not widen or restart a publication that was limited or ended elsewhere.
      if (given.version !== undefined && current !== given.version && current !== detail)
        throw new Problem(
          'PreconditionFailed',
          'Cannot publish the calendar: it was changed elsewhere. Check it again.',
        );
      const change = { detail, renews, secret: visit.random.bytes(SECRET_BYTES).toString('hex') };
      const made = await visit.dav.call('publish', { ...target, change, source });
      visit.log('a calendar was published', { ...given.collection, detail, renews });
      return made && { detail: made.detail, path: publishedPath({ owner: target.owner, secret: made.secret }) };
    },
  ),
  unpublish: action({ collection }, async (visit, given) => {
    await visit.dav.call('publish', { ...targetOf(visit, given.collection), change: null, source });
    visit.log('a calendar is no longer published', { ...given.collection });
  }),
};
