/**
 * A tab of the webmail that shows the inbox. The webmail's own code (page.ts) decides what it requests after a change,
 * and how it retries and reconnects. Only the user's clicks are imitated here.
 */
import type { IncomingMessage } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import type { MailCache } from '../../../src/web/webmail/client/mail-cache.ts';
import type { SetResponse } from '../../../src/web/webmail/client/types.ts';
import type { ListWindow } from '../../../src/web/webmail/list/list-window.ts';
import { addressOf, PASSWORD } from '../protocol.ts';
import { Browser } from './browser.ts';
import { pauseAfterFailures, Route, timed } from './context.ts';
import type { OpenPage, Page } from './page-loader.ts';
import { Presence } from './presence.ts';

const VISIBLE_ROWS = 12;
const SIGN_IN_ATTEMPTS = 10;
const OPENED = [
  'from',
  'to',
  'cc',
  'subject',
  'sentAt',
  'references',
  'htmlBody',
  'textBody',
  'attachments',
  'bodyValues',
];

export class WebmailTab {
  readonly presence = new Presence('webmail', () => this.#cache.call('Email/get', { ids: [], properties: ['id'] }));
  readonly #user: number;
  readonly #isVisible: boolean;
  readonly #openPage: OpenPage;
  readonly #route: Route;
  #browser: Browser | undefined;
  #page!: Page;
  #cache!: MailCache;
  #list!: ListWindow;
  #events: IncomingMessage | undefined;
  #identityId: string | undefined;
  #isStopped = false;

  constructor(user: number, isVisible: boolean, openPage: OpenPage) {
    this.#user = user;
    this.#isVisible = isVisible;
    this.#openPage = openPage;
    this.#route = new Route(user);
  }

  /** The user tries again until she is signed in. */
  async start(): Promise<void> {
    for (let failures = 1; !this.#isStopped; failures++) {
      try {
        return await this.#signIn();
      } catch (error) {
        if (failures === SIGN_IN_ATTEMPTS) throw error;
        await pauseAfterFailures(failures);
      }
    }
  }

  async signOutAndIn(): Promise<void> {
    if (!this.presence.isSettled) return;
    this.presence.onLost();
    await this.#page.logOut();
    await this.start();
  }

  /** Opens the newest unread message, and marks it as read. */
  async read(): Promise<void> {
    const emails = this.#list.page.rows.flatMap(({ key }) => this.#list.emailsOf(key) ?? []);
    const { id } = emails.find(({ keywords }) => !keywords['$seen']) ?? {};
    if (id === undefined) return;
    await this.#cache.call('Email/get', { ids: [id], properties: OPENED, fetchHTMLBodyValues: true });
    await this.#set('Email', { update: { [id]: { 'keywords/$seen': true } } });
  }

  async search(text: string): Promise<void> {
    const scope = this.#page.parseSearch(text, { mailboxes: this.#cache.mailboxes ?? [], labels: [] });
    if ('filter' in scope) await new this.#page.ListWindow(this.#cache, scope).show(0, VISIBLE_ROWS);
  }

  /** Saves a draft, submits it, and files it in Sent. */
  async send(recipients: readonly string[], messageId: string, text: string): Promise<void> {
    this.#identityId ??= (await this.#cache.call<{ list: { id: string }[] }>('Identity/get', {})).list[0]?.id;
    const draft = {
      mailboxIds: { [this.#folderId('drafts')]: true },
      keywords: { $draft: true, $seen: true },
      from: [{ email: addressOf(this.#user) }],
      to: recipients.map((email) => ({ email })),
      subject: text.slice(0, 40),
      messageId: [messageId],
      textBody: [{ partId: 'text', type: 'text/plain' }],
      bodyValues: { text: { value: text } },
    };
    const emailId = (await this.#set('Email', { create: { draft } })).created?.['draft']?.id;
    const sent = { mailboxIds: { [this.#folderId('sent')]: true }, 'keywords/$draft': null };
    const create = { it: { identityId: this.#identityId, emailId } };
    await this.#set('EmailSubmission', { create, onSuccessUpdateEmail: { '#it': sent } });
  }

  stop(): void {
    this.#isStopped = true;
    this.#browser?.close();
  }

  #folderId(role: string): string {
    return this.#cache.withRole(role)?.id ?? '';
  }

  async #set(type: string, args: object): Promise<SetResponse> {
    return this.#page.checkSet(await this.#cache.call<SetResponse>(`${type}/set`, args));
  }

  async #signIn(): Promise<void> {
    this.#browser?.close();
    const browser = new Browser(this.#route, this.#isVisible, (events) => void this.#follow(events));
    this.#browser = browser;
    // The browser has the page's other files in its cache.
    await timed('webmail login', () => browser.http.text('/', { method: 'GET' }));
    this.#page = this.#openPage(browser.globals());
    const cache = await this.#page.signIn(addressOf(this.#user), PASSWORD);
    this.#cache = cache;
    await cache.syncTo({});
    if (cache.error !== undefined) throw cache.error;
    const list = new this.#page.ListWindow(cache, this.#page.folderScope(this.#folderId('inbox')));
    this.#list = list;
    await list.show(0, VISIBLE_ROWS);
    // The list's view does this whenever it is rendered, unless the tab is in the background.
    for (const source of this.#isVisible ? [cache, list] : []) source.subscribe(() => void list.show(0, VISIBLE_ROWS));
  }

  /**
   * The front end opens a stream once it has the account's states from the active copy. The tab has caught up when the
   * sync has ended that the page may start in response.
   */
  async #follow(events: IncomingMessage): Promise<void> {
    const host = events.socket.remoteAddress ?? '';
    this.#events = events;
    events.once('close', () => this.#events === events && this.presence.onLost());
    await setImmediate();
    // Without states, this requests nothing unless the last sync has failed.
    await this.#cache.syncTo({});
    while (this.#cache.error !== undefined) await this.#cache.nextChange();
    if (!events.destroyed) this.presence.onCaughtUp(host);
  }
}
