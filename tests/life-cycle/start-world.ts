/** The in-process product, with shorthands for scenarios about who gets which mail. */
import type { TestContext } from 'node:test';
import { MAX_UID } from '../../src/mail/limits.ts';
import { subjectOf } from './checks.ts';
import { withoutCryptography } from './world/front-end.ts';
import { OPERATOR, STORAGE_GROUPS } from './world/names.ts';
import { World } from './world/world.ts';

export const PASSWORD = 'password-1';

/** `users`: the addresses for each storage group. */
export async function startWorld(
  t: TestContext,
  users: readonly (readonly string[])[],
  hub: Parameters<World['start']>[0] = {},
) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World();
  t.after(() => world.close());
  await world.start(hub);
  const run = (command: string, parameters = {}) => world.execute(OPERATOR, command, parameters);
  for (const [index, addresses] of users.entries())
    for (const Identity of addresses)
      await run('New-Mailbox', { Identity, Password: PASSWORD, StorageGroup: STORAGE_GROUPS[index] });
  const messagesOf = (address: string, folderName = 'INBOX'): Buffer[] =>
    world.groups.flatMap(({ store }) => {
      const folder = store.folderByName(store.mailboxByAddress(address)?.id ?? -1, folderName);
      return store.messages(folder?.id ?? -1, 1, MAX_UID, 1_000).map(({ bodyId }) => store.body(bodyId));
    });
  const subjectsOf = (address: string, folderName?: string) =>
    messagesOf(address, folderName).flatMap((each) => subjectOf(each) ?? []);
  const logIn = async (user: string) => {
    const client = world.frontEnd.connect('submission');
    await world.finish(client.logIn(user, PASSWORD));
    return client;
  };
  return { world, run, messagesOf, subjectsOf, logIn };
}
