/** The routes of CalDAV and CardDAV on a real socket, in front of the two storage groups of dav-world.ts. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { ManualClock } from '../../../../base/testing/manual-clock.ts';
import { AddressList } from '../../../../dav/directory/address-list.ts';
import { startDavWorld } from '../../../../dav/testing/dav-world.ts';
import type { TestUser } from '../../../../jmap/testing/jmap-world.ts';
import { openApp } from '../../http.ts';
import { addDavRoutes } from '../dav-routes.ts';
import { childOf, childrenOf, documentOf, textOf, type XmlElement } from '../xml.ts';
import { parseXml } from '../xml-parser.ts';

type Headers = Readonly<Record<string, string>>;

/** a.test and b.test are different customers. */
const site = { acceptedDomains: ['a.test', 'b.test'], customers: () => ({ 'a.test': 'A' }) };

/** Anna and Ben are colleagues in different storage groups. */
export async function serveDav(t: TestContext) {
  const world = await startDavWorld(t, { ports: { site } });
  const { app } = openApp(world.frontOptions);
  const state = { outcome: 'ok' as 'ok' | 'wrong' | 'disabled' | 'unavailable', revoke: (): void => undefined };
  const counts = { answered: 0, refused: 0, failed: 0 };
  const clock = new ManualClock();
  const watch = (end: () => void) => {
    state.revoke = end;
    return () => undefined;
  };
  addDavRoutes(app, {
    dav: world.client,
    addressList: new AddressList({ finders: world.finders, clock, ...site }),
    clock,
    counts,
    logger: world.frontOptions.logger,
    isEnabled: () => true,
    authenticate: async ({ headers }) => {
      const [guid = '', address = ''] = headers.authorization?.split(' ') ?? [];
      return { outcome: state.outcome, guid, address, watch };
    },
  });
  const origin = await app.listen({ host: '127.0.0.1', port: 0 });
  t.after(() => app.close());
  const addUser = async (address: string, group: 0 | 1 = 0) => clientOf(origin, await world.addUser(address, group));
  const [anna, ben] = [await addUser('anna@a.test'), await addUser('ben@a.test', 1)];
  return { world, state, counts, clock, origin, addUser, anna, ben };
}

function clientOf(origin: string, { user }: TestUser) {
  const open = (method: string, path: string, body?: string | Buffer, headers: Headers = {}) =>
    fetch(origin + path, {
      method,
      // For a string, fetch would add a Content-Type.
      body: body === undefined ? null : Buffer.from(body),
      headers: { authorization: `${user.guid} ${user.address}`, ...headers },
    });
  const send = async (...request: Parameters<typeof open>) => answerOf(await open(...request));
  return {
    user,
    principal: `/dav/principals/${user.guid}/`,
    home: `/dav/calendars/${user.guid}/`,
    calendar: `/dav/calendars/${user.guid}/default/`,
    books: `/dav/addressbooks/${user.guid}/`,
    book: `/dav/addressbooks/${user.guid}/default/`,
    open,
    send,
    /** `root` gets the prefixes of xml.ts. */
    xml: (method: string, path: string, root: string, xml: string, headers: Headers = {}) =>
      send(method, path, documentOf(root, xml), headers),
    find: async (path: string, names: string, depth = '0', headers: Headers = {}) =>
      (await send('PROPFIND', path, documentOf('D:propfind', prop(names)), { depth, ...headers })).listed(),
  };
}

export function prop(names: string): string {
  return `<D:prop>${names.replace(/(\S+) ?/g, '<$1/>')}</D:prop>`;
}

async function answerOf(response: Response) {
  const { status, headers } = response;
  const text = Buffer.from(await response.arrayBuffer()).toString();
  const root = headers.get('content-type')?.includes('xml') && text !== '' ? await parseXml(text) : undefined;
  return {
    status,
    headers,
    text,
    root,
    /** The status, and the precondition of a refusal. */
    outcome: `${status} ${root?.name === 'D:error' ? childrenOf(root)[0]?.name : ''}`.trim(),
    token: textOf(childOf(root, 'D:sync-token')),
    /** By href: each property's summary, or its status if that is not 200. A response's own status is `status`. */
    listed(): Record<string, Record<string, string>> {
      assert.equal(status, 207, text);
      const responses = childrenOf(root, 'D:response');
      return Object.fromEntries(responses.map((each) => [textOf(childOf(each, 'D:href')), propertiesOf(each)]));
    },
  };
}

function propertiesOf(response: XmlElement): Record<string, string> {
  const statusOf = (parent: XmlElement): string => textOf(childOf(parent, 'D:status')).slice(9, 12);
  if (statusOf(response) !== '') return { status: statusOf(response) };
  const entries = childrenOf(response, 'D:propstat').flatMap((propstat) =>
    childrenOf(childOf(propstat, 'D:prop')).map((each): [string, string] => [
      each.name,
      statusOf(propstat) === '200' ? summaryOf(each) : statusOf(propstat),
    ]),
  );
  return Object.fromEntries(entries);
}

/** The texts inside, and the names of empty elements. */
export function summaryOf({ content }: XmlElement): string {
  const parts = content.map((each) =>
    typeof each === 'string' ? each : summaryOf(each) || (each.attributes.get('name') ?? each.name),
  );
  return parts.filter((part) => part !== '\n').join(' ');
}
