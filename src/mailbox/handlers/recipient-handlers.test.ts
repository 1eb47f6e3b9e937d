import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { isProblem } from '../../base/problem.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { encodeBody } from '../../base/wire/method.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import { recipientMethods } from '../../copy-api/recipients/recipient-methods.ts';
import { RecipientDirectory } from '../../directory/recipients.ts';
import { makeMailbox, makeWorld } from '../../store/testing/store-world.ts';
import { Copies } from '../testing/copies.ts';

const FIRST_PAGE = { after: '', limit: 10, isBrief: false };

/** A storage group behind its mail service, and a hub's directory in front of it. */
async function world() {
  const clock = new ManualClock();
  const { store } = makeWorld();
  await makeMailbox(store, 'anna@example.com');
  const copies = new Copies(clock);
  copies.activate('node1', store);
  const finder = copies.finder();
  const directory = new RecipientDirectory({
    acceptedDomains: ['example.com'],
    finders: [finder],
    cache: { load: async () => undefined, save: async () => undefined },
    clock,
    logger: silentLogger,
  });
  await settle();
  await directory.start();
  const ask = async (method: string, body: object): Promise<unknown> => {
    const rpc = finder.active()?.rpc;
    assert.ok(rpc);
    return JSON.parse((await rpc.ask(method, encodeBody(body), 1_000)).toString());
  };
  const resolve = async (recipient: string) => {
    const response = await directory.resolve(recipient);
    return response.outcome === 'known' ? response.address : response.outcome;
  };
  return { clock, store, ask, resolve };
}

test('people: an alias: the hub takes mail for it, with a tag too, until it is taken away', async () => {
  const { ask, resolve } = await world();
  await ask(recipientMethods.renameMailbox.name, {
    address: 'anna@example.com',
    change: { added: ['Info@example.com'] },
  });
  assert.equal(await resolve('INFO@example.com'), 'Info@example.com', 'at once');
  assert.equal(await resolve('info+shop@example.com'), 'Info@example.com');
  const {
    mailboxes: [listed],
  } = (await ask(recipientMethods.mailboxPage.name, FIRST_PAGE)) as { mailboxes: { otherAddresses: unknown }[] };
  assert.deepEqual(listed?.otherAddresses, ['Info@example.com']);
  await ask(recipientMethods.renameMailbox.name, {
    address: 'info@example.com',
    change: { removed: ['info@example.com'] },
  });
  assert.equal(await resolve('info@example.com'), 'unknown', 'although the list still has it');
});

test('people: a catch-all: takes what nobody else does, in its domain, until it is taken away', async () => {
  const { clock, ask, resolve } = await world();
  const change = (given: object) =>
    ask(recipientMethods.renameMailbox.name, { address: 'anna@example.com', change: given });
  assert.equal(await resolve('nobody@example.com'), 'unknown');
  await change({ added: ['*@example.com'] });
  assert.equal(await resolve('nobody@example.com'), '*@example.com', 'at once');
  await ask(recipientMethods.createMailbox.name, { address: 'bo@example.com', displayName: '', credential: null });
  assert.equal(await resolve('bo@example.com'), 'bo@example.com', 'although the list does not have him yet');
  assert.equal(await resolve('bo+shop@example.com'), 'bo@example.com');
  assert.equal(await resolve('postmaster@example.com'), '*@example.com');
  assert.equal(await resolve('nobody@elsewhere.com'), 'not-local');
  await change({ removed: ['*@example.com'] });
  await clock.advance(directoryLimits.refreshIntervalMs);
  assert.equal(await resolve('nobody@example.com'), 'unknown');
});

test('people: removed and brought back: refused meanwhile, and listed', async () => {
  const { ask, resolve } = await world();
  assert.equal(await resolve('anna@example.com'), 'anna@example.com');
  await ask(recipientMethods.removeMailbox.name, { address: 'anna@example.com' });
  assert.equal(await resolve('anna@example.com'), 'unknown');
  assert.deepEqual(await ask(mailMethods.credential.name, { address: 'anna@example.com' }), { found: null });
  const [removed] = (await ask(recipientMethods.removedMailboxes.name, {})) as { guid: string; address: string }[];
  assert.equal(removed?.address, 'anna@example.com');
  const back = { guid: removed?.guid, address: 'anna.b@example.com' };
  assert.deepEqual(await ask(recipientMethods.connectMailbox.name, back), { address: 'anna.b@example.com' });
  assert.equal(await resolve('anna.b@example.com'), 'anna.b@example.com');
  await assert.rejects(ask(recipientMethods.connectMailbox.name, back), (error) => isProblem(error, 'MailboxNotFound'));
});

test('people: the groups of a member: of one here, and of one known only by its address', async () => {
  const { store, ask } = await world();
  const far = ['bo@example.org'];
  await ask(recipientMethods.createGroup.name, {
    address: 'a@example.com',
    displayName: '',
    members: ['anna@example.com'],
  });
  await ask(recipientMethods.createGroup.name, {
    address: 'b@example.com',
    displayName: '',
    members: far,
    elsewhere: far,
  });
  const of = (member: string) => ask(recipientMethods.groupsWith.name, { members: [member] });
  assert.deepEqual(await of('Anna@example.com'), [store.mailboxByAddress('a@example.com')?.guid]);
  assert.deepEqual(await of('BO@example.org'), [store.mailboxByAddress('b@example.com')?.guid]);
  assert.deepEqual(await of('nobody@example.com'), []);
});

test('people: a group: the hub takes mail for it while it has members, and nobody logs in to it', async () => {
  const { store, ask, resolve } = await world();
  const group = { address: 'all@example.com', displayName: 'All' };
  await ask(recipientMethods.createGroup.name, { ...group, members: ['anna@example.com'] });
  assert.equal(await resolve('All+x@example.com'), 'all@example.com');
  const page = (await ask(recipientMethods.mailboxPage.name, FIRST_PAGE)) as { mailboxes: { address: string }[] };
  assert.deepEqual(
    page.mailboxes.map(({ address }) => address),
    ['anna@example.com'],
  );
  const members = await ask(recipientMethods.groupMembers.name, { address: 'all@example.com' });
  const anna = store.mailboxByAddress('anna@example.com');
  assert.deepEqual(members, [
    { guid: anna?.guid, address: anna?.address, displayName: anna?.displayName, isGroup: false },
  ]);
  const [listed] = (await ask(recipientMethods.groups.name, {})) as { address: string; members: number }[];
  assert.deepEqual([listed?.address, listed?.members], ['all@example.com', 1]);
  await ask(recipientMethods.changeMembers.name, {
    address: 'all@example.com',
    added: [],
    removed: ['anna@example.com'],
  });
  assert.equal(await resolve('all@example.com'), 'unknown', 'nobody would get it');
  await assert.rejects(ask(recipientMethods.groupMembers.name, { address: 'anna@example.com' }), (error) =>
    isProblem(error, 'GroupNotFound'),
  );
  await ask(recipientMethods.forwardMailbox.name, { address: 'anna@example.com', to: 'all@example.com' });
  await assert.rejects(
    ask(recipientMethods.changeMembers.name, { address: 'all@example.com', added: ['anna@example.com'], removed: [] }),
    (error) => isProblem(error, 'MailLoop'),
  );
  await ask(recipientMethods.removeGroup.name, { address: 'all@example.com' });
  assert.deepEqual(await ask(recipientMethods.groups.name, {}), []);
});
