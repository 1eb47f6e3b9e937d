/** A world with two customers' users, a group and a journal mailbox, for the tests of transport rules. */
import type { TestContext } from 'node:test';
import { piecesOf } from '../../src/base/pieces.ts';
import { MAX_UID } from '../../src/mail/limits.ts';
import type { HubOptions } from '../../src/transport/hub.ts';
import { combine } from '../../src/transport/reception/smtp-session.ts';
import { withoutCryptography } from './world/front-end.ts';
import { OPERATOR, SECOND, STORAGE_GROUPS, STRANGER } from './world/names.ts';
import { World } from './world/world.ts';

export const [ANNA, BO, LOG, TEAM, EVA] = ['anna@a.test', 'bo@a.test', 'log@a.test', 'team@a.test', 'eva@b.test'];
export const [FIRST = ''] = STORAGE_GROUPS;
export const PASSWORD = 'a-long-password';
export const REJECT = { RejectMessageReasonText: 'Not here' };
export const HELLO = 'Subject: Hello\n\nText\n';

export async function startRules(t: TestContext, hub: Partial<HubOptions> = {}) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World();
  t.after(() => world.close());
  await world.start(hub);
  const run = (command: string, parameters = {}) => world.execute(OPERATOR, command, parameters);
  for (const Identity of [ANNA, BO, EVA, LOG])
    await run('New-Mailbox', { Identity, Password: PASSWORD, StorageGroup: Identity === LOG ? SECOND : FIRST });
  await run('New-DistributionGroup', { Identity: TEAM, Members: [ANNA, BO], StorageGroup: FIRST });
  const rule = (Name: string, parameters: object, caller = OPERATOR) =>
    world.execute(caller, 'New-TransportRule', { Name, ...parameters });
  /** Returns the reply code. */
  const send = async (sender: string, recipients: string[], text = HELLO, logsIn = sender !== STRANGER) => {
    const client = world.frontEnd.connect(logsIn ? 'submission' : 'smtp');
    if (logsIn) await world.finish(client.logIn(sender, PASSWORD));
    const all = Buffer.from(`From: ${sender}\n${text}`.replace(/\r?\n/g, '\r\n'));
    const content =
      all.length < 4e6 ? { bytes: all } : { bytes: all.subarray(0, 2_000), rest: piecesOf(all.subarray(2_000)) };
    const verdict = await world.finish(client.transmit(sender, recipients, content));
    return verdict.kind === 'answer' ? combine(verdict.replies).code : verdict.kind;
  };
  const mailOf = (address: string, folder = 'INBOX'): string[] => {
    const stored = world.groups.flatMap(({ store }) => {
      const found = store.folderByName(store.mailboxByAddress(address)?.id ?? -1, folder);
      return found === undefined
        ? []
        : store.messages(found.id, 1, MAX_UID, 100).map(({ bodyId }) => store.body(bodyId));
    });
    return [...stored, ...(world.frontEnd.left.get(address) ?? [])].map(String);
  };
  const subjects = async (...addresses: string[]) => {
    await world.deliverWaitingMail();
    return addresses.map((address) =>
      mailOf(address)
        .map((text) => /^Subject: (.*)/m.exec(text)?.[1])
        .join(' | '),
    );
  };
  return { world, run, rule, send, mailOf, subjects };
}
