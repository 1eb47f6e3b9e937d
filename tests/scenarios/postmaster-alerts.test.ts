import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import type { PostmasterSetting } from '../../src/directory/configured-postmaster.ts';
import { MAX_UID } from '../../src/mail/limits.ts';
import { InboxAlerts } from '../../src/service/monitoring/inbox-alerts.ts';
import { withoutCryptography } from '../life-cycle/world/front-end.ts';
import { FRIEND, OPERATOR, SECOND } from '../life-cycle/world/names.ts';
import { World } from '../life-cycle/world/world.ts';

const [ANNA, EVA] = ['anna@a.test', 'eva@b.test'];

async function start(t: TestContext) {
  for (const undo of withoutCryptography()) t.after(undo);
  const world = new World();
  t.after(() => world.close());
  await world.start();
  const site: { postmaster?: PostmasterSetting; customers: Record<string, string> } = { customers: {} };
  const alerts = new InboxAlerts({
    host: 'hub1',
    finders: world.cluster.finders,
    acceptedDomains: ['a.test', 'b.test'],
    postmaster: () => site.postmaster,
    customers: () => site.customers,
  });
  const run = (command: string, given: Record<string, unknown>) => world.execute(OPERATOR, command, given);
  const homes = new Map<string, string>();
  const create = async (Identity: string, StorageGroup = GROUP): Promise<PostmasterSetting> => {
    await run('New-Mailbox', { Identity, StorageGroup, Password: 'a-long-password' });
    homes.set(Identity, StorageGroup);
    return { address: Identity, guid: world.cluster.hosted(StorageGroup).store.mailboxByAddress(Identity)?.guid };
  };
  const inboxOf = (address: string): readonly string[] => {
    const { store } = world.cluster.hosted(homes.get(address) ?? '');
    const inbox = store.folderByName(store.mailboxByAddress(address)?.id ?? -1, 'INBOX');
    return inbox ? store.messages(inbox.id, 1, MAX_UID, 100).map(({ bodyId }) => String(store.body(bodyId))) : [];
  };
  let count = 0;
  /** Returns an owner for each copy of the alert. */
  const send = async (subject = `alert ${++count}`): Promise<string> => {
    await world.finish(alerts.sendToPostmaster({ subject, text: 'node2 is off', atMs: 1_000 }));
    const copiesOf = (address: string) => inboxOf(address).filter((text) => text.includes(`Subject: ${subject}\r\n`));
    return [...homes.keys()].flatMap((address) => copiesOf(address).map(() => address)).join();
  };
  return { world, site, alerts, run, create, send, inboxOf };
}

test("alerts: the postmaster: is the first of the operator's, and never a customer's", async (t) => {
  const { world, site, alerts, run, create, send, inboxOf } = await start(t);
  const [anna, eva] = [await create(ANNA), await create(EVA, SECOND)];
  await run('Set-Mailbox', { Identity: ANNA, AddEmailAddress: ['*@a.test'] });
  await assert.rejects(send(), /no postmaster\. Run Set-MailboxServer/);
  site.postmaster = { address: ANNA };
  assert.equal(await send(), ANNA);
  site.postmaster = { address: ANNA, guid: eva.guid };
  assert.equal(await send(), EVA, 'the address has passed to another user');
  await create('postmaster@a.test');
  assert.equal(await send(), 'postmaster@a.test');
  site.customers = { 'a.test': 'firm' };
  assert.equal(await send(), EVA);
  site.postmaster = anna;
  await assert.rejects(send(), /no postmaster/);
  await run('Set-Mailbox', { Identity: ANNA, AddEmailAddress: ['postmaster@b.test'] });
  await assert.rejects(send(), /no postmaster/, "an alias of a customer's mailbox");
  await run('Set-Mailbox', { Identity: ANNA, RemoveEmailAddress: ['postmaster@b.test'] });
  await create('postmaster@b.test');
  assert.equal(await send(), 'postmaster@b.test');

  assert.deepEqual(
    [ANNA, 'nobody@a.test', FRIEND].map((each) => alerts.has(each)),
    [true, false, false],
  );
  await world.finish(alerts.sendTo(ANNA, { subject: 'by name', text: '', atMs: 1_000 }));
  assert.match(inboxOf(ANNA).at(-1) ?? '', /^Subject: by name\r$/m);
});

test("alerts: the postmaster's mailbox: takes each once, even if locked, and sends nothing back", async (t) => {
  const { world, site, run, create, send } = await start(t);
  site.postmaster = await create(ANNA);
  await run('Set-MailboxAutoReplyConfiguration', {
    Identity: ANNA,
    AutoReplyState: 'Enabled',
    InternalMessage: 'Away',
  });
  await run('Set-SenderFilterConfig', { Mailbox: ANNA, Block: 'a.test' });
  await run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: FRIEND, DeliverToMailboxAndForward: true });
  assert.equal(await send('first'), ANNA);
  await world.failOver(GROUP);
  assert.equal(await send('first'), ANNA);
  await world.deliverWaitingMail();
  assert.deepEqual(
    [...world.frontEnd.left].map(([to, all]) => [to, all.length]),
    [[FRIEND, 1]],
  );
  await run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: 'none', AccountDisabled: true });
  world.cluster.hosted(SECOND).stop();
  assert.equal(await send(), ANNA, 'another storage group is down');
  world.cluster.hosted(GROUP).stop();
  await assert.rejects(send(), /does not answer/);
});

test("alerts: a report: arrives once if it is sent again an hour later, and never in a customer's mailbox", async (t) => {
  const { world, site, alerts, create, inboxOf } = await start(t);
  await create(ANNA);
  const send = (key: string, atMs: number) =>
    world.finish(alerts.sendTo(ANNA, { subject: `report ${atMs}`, text: '', atMs, key }, { isForOperator: true }));
  await send('2026-12', 1_000);
  await world.failOver(GROUP);
  await send('2026-12', 3_600_000);
  site.customers = { 'a.test': 'firm' };
  await assert.rejects(send('2027-01', 2_000), /leads to a customer's mailbox/);
  assert.equal(inboxOf(ANNA).length, 1);
});
