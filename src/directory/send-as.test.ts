import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, settle } from '../base/testing/manual-clock.ts';
import { encodeBody } from '../base/wire/method.ts';
import { directoryLimits } from '../copy-api/limits.ts';
import { recipientMethods } from '../copy-api/recipients/recipient-methods.ts';
import { Copies } from '../mailbox/testing/copies.ts';
import { makeMailbox, makeWorld } from '../store/testing/store-world.ts';
import { askForSendAs } from './send-as.ts';

const ANNA = 'anna@example.com';
const BO = 'bo@example.com';

test('send as: whom an administrator has allowed, by whatever name; not the other way round, and not any more', async () => {
  const clock = new ManualClock();
  const { store } = makeWorld();
  for (const address of [ANNA, BO]) await makeMailbox(store, address);
  const copies = new Copies(clock);
  copies.activate('node1', store);
  const finder = copies.finder();
  await settle();
  const ask = async (method: string, body: object): Promise<unknown> => {
    const rpc = finder.active()?.rpc;
    assert.ok(rpc);
    return JSON.parse((await rpc.ask(method, encodeBody(body), 1_000)).toString());
  };
  const may = (user: string, ...names: string[]) =>
    askForSendAs([finder], store.mailboxByAddress(user)?.guid ?? assert.fail(), names);
  assert.equal(await may(BO, ANNA), 'denied');
  const { found } = (await ask(recipientMethods.senders.name, { address: BO })) as { found: { guid: string } };
  await ask(recipientMethods.setSenders.name, { address: ANNA, senders: [found.guid] });
  assert.equal(await may(BO, 'Anna@Example.com'), 'allowed');
  assert.equal(await may(ANNA, BO), 'denied');
  assert.equal(await may(BO, 'nobody@example.com'), 'denied');
  assert.equal(await may(BO, 'bo+shop@example.com', BO), 'allowed', 'a tag of his own');
  assert.equal(await may(BO, ANNA, BO), 'allowed');
  assert.equal(await may(ANNA, BO, ANNA), 'denied', 'the first that exists counts');
  assert.equal(await may(BO), 'denied', 'a domain of others');
  await ask(recipientMethods.renameMailbox.name, { address: ANNA, change: { address: 'anna.berg@example.com' } });
  await ask(recipientMethods.renameMailbox.name, { address: BO, change: { address: 'bob@example.com' } });
  assert.equal(await may('bob@example.com', 'anna.berg@example.com'), 'allowed');
  assert.equal(await may(ANNA, 'anna.berg@example.com'), 'allowed', 'an address that she got since she logged in');
  await ask(recipientMethods.setSenders.name, { address: ANNA, senders: [] });
  assert.equal(await may(BO, ANNA), 'denied');
  copies.crash('node1');
  await settle();
  const undecided = may(BO, ANNA);
  await clock.advance(directoryLimits.outboundRouteWaitMs);
  assert.equal(await undecided, 'undecided');
});
