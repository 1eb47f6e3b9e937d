/**
 * The webmail without its views. Each tab runs its own instance of this module, with the webmail of the measured
 * version (page-loader.ts). So it may import only what the last release has too.
 */
import { h, render } from 'preact';
import { ask, keepSession } from '../../../src/web/self-service/server.ts';
import { Reminders } from '../../../src/web/webmail/calendar/reminders.tsx';
import { cacheOf, followChanges } from '../../../src/web/webmail/client/accounts.ts';
import { loadSession, ownAccountId } from '../../../src/web/webmail/client/jmap.ts';
import type { MailCache } from '../../../src/web/webmail/client/mail-cache.ts';
import { isSignedIn } from '../../../src/web/webmail/client/transport.ts';
import { useLabels } from '../../../src/web/webmail/labels/labels.ts';
import { Banners } from '../../../src/web/webmail/notices/banners.tsx';

export { logOut } from '../../../src/web/self-service/server.ts';
export { checkSet } from '../../../src/web/webmail/client/responses.ts';
export { ListWindow } from '../../../src/web/webmail/list/list-window.ts';
export { folderScope, parseSearch } from '../../../src/web/webmail/list/search.ts';

/** Runs the hooks of the components that load something by themselves, and discards what they would show. */
function Background(): null {
  useLabels();
  Banners();
  Reminders();
  return null;
}

/** Does what the login form and webmail.tsx do. */
export async function signIn(name: string, password: string): Promise<MailCache> {
  keepSession((await ask('log-in', { name, password })).session ?? '');
  await ask('mailbox', {});
  isSignedIn.set(true);
  await loadSession();
  followChanges();
  render(h(Background, null), {} as HTMLElement);
  return cacheOf(ownAccountId());
}
