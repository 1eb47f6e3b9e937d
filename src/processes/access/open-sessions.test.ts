import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loginWorld, makeUser } from '../../directory/testing/login-world.ts';
import { OpenSessions } from './open-sessions.ts';

const [ANNA, INFO] = ['anna@example.test', 'info@example.test'];

test("open sessions: listed for the user and for the opened mailbox, until they are closed or the user's account changes", async () => {
  const world = await loginWorld();
  const { store } = world.first;
  const [anna, info] = [await makeUser(store, ANNA), await makeUser(world.second.store, INFO)];
  await world.second.store.recipients.access.setAccess(info.id, anna.guid, 'full');
  const sessions = new OpenSessions(world.authenticator, world.clock);
  const closed = [Promise.withResolvers<void>(), Promise.withResolvers<void>()] as const;
  const open = async (user: string, protocol: string, end: () => void = assert.fail) => {
    const login = await world.logIn(user);
    sessions.noteLogin(login, { protocol, from: '192.0.2.1' });
    return sessions.watch(login, end);
  };
  const listed = ({ guid }: { guid: string }) =>
    sessions.of(guid).map(({ protocol, user, mailbox, connections }) => [protocol, user, mailbox, connections]);
  const logOut = await open(ANNA, 'IMAP');
  await open(ANNA, 'IMAP', closed[0].resolve);
  await open(`${ANNA}/${INFO}`, 'POP3', closed[1].resolve);
  assert.deepEqual(listed(anna), [
    ['IMAP', ANNA, ANNA, 2],
    ['POP3', ANNA, INFO, 1],
  ]);
  assert.deepEqual(listed(info), [['POP3', ANNA, INFO, 1]]);
  logOut();
  assert.equal(listed(anna)[0]?.[3], 1);
  await store.recipients.setLocked(anna.id, true);
  await world.done(Promise.all(closed.map(({ promise }) => promise)));
  assert.deepEqual([listed(anna), listed(info)], [[], []]);
});
