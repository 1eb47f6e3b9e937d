import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressIn, keeperReference } from '../../mail/transit/recipient-reference.ts';
import {
  ANNA,
  BO,
  idOf,
  letter,
  mailOf,
  outboxOf,
  rulesWorld,
  STRANGER,
  setScript,
  takenOver,
} from '../testing/rules-world.ts';
import { makeMailbox, type World } from '../testing/store-world.ts';

const [CY, TEAM, FAR, REMOTE] = ['cy@example.test', 'team@example.test', 'anna@far.test', 'dora@example.test'];

function forward(world: World, from: string, to: string, keepsCopy = false): Promise<void> {
  return world.store.recipients.forward(idOf(world, from), { to, elsewhere: [to], keepsCopy });
}

const queued = (world: World): readonly string[] => outboxOf(world).flatMap(({ to }) => to.map(addressIn));
const letters = (world: World, address: string) => mailOf(world, address).filter((each) => each.includes('letter'));

const ORGANISATION = `
  if header :contains "x-do" "discard" { discard; }
  if header :contains "x-do" "reject" { reject "No."; }
  if header :contains "x-do" "quarantine" { fileinto :create "Quarantine"; }
  if header :contains "x-do" "inbox" { fileinto "inbox"; }
  if header :contains "x-do" "fail" { fileinto "Missing"; }`;

test("forwarding: the organisation's script stops it: for every target, with and without a copy, however it is reached", async () => {
  const world = await rulesWorld({ '': ORGANISATION });
  await makeMailbox(world.store, CY);
  await world.store.recipients.createGroup({ address: TEAM, displayName: '' }, [ANNA]);
  await forward(world, CY, TEAM);
  let id = 0;
  for (const target of [BO, REMOTE, FAR]) {
    for (const keepsCopy of [false, true]) {
      await forward(world, ANNA, target, keepsCopy);
      for (const to of [ANNA, TEAM, CY]) {
        for (const action of ['discard', 'reject', 'quarantine', 'inbox', 'fail', 'nothing']) {
          const [result] = await world.store.deliver(letter(++id, { recipients: [to], header: `X-Do: ${action}\r\n` }));
          const found = [ANNA, BO, CY].flatMap((address) =>
            letters(world, address).flatMap((each) =>
              each.endsWith(` ${id}`) ? `${address} ${each.split(':')[0]}` : [],
            ),
          );
          const forwarded = [...(keepsCopy ? [`${ANNA} INBOX`] : []), target === BO ? `${BO} INBOX` : target];
          const stopped = { discard: [], reject: [], quarantine: [`${to === CY ? CY : ANNA} Quarantine`] }[action];
          assert.deepEqual(
            [...found, ...queued(world)],
            stopped ?? forwarded,
            `${action} ${to} ${target} ${keepsCopy}`,
          );
          assert.equal(result?.outcome, action === 'reject' ? 'refused' : 'delivered');
          for (const { place } of outboxOf(world)) await world.store.outbox.change(place, () => undefined);
        }
      }
    }
  }
});

test("forwarding: the user's script: sends her automatic reply, and neither stops nor diverts the mail", async () => {
  for (const keepsCopy of [false, true]) {
    const world = await rulesWorld({
      [ANNA]: 'vacation "Away."; discard;',
      [BO]: 'vacation "Away too."; redirect "x@far.test";',
    });
    await forward(world, ANNA, BO, keepsCopy);
    await forward(world, BO, FAR);
    await world.store.deliver(letter(1, { header: `Cc: ${BO}\r\n` }));
    assert.deepEqual([queued(world), letters(world, ANNA), letters(world, BO)], [[FAR, STRANGER, STRANGER], [], []]);
    await world.store.recipients.setLocked(idOf(world, ANNA), true);
    await world.store.deliver(letter(2, { sender: 'eve@elsewhere.test' }));
    assert.deepEqual(queued(world).slice(3), [FAR], 'a lock stops the reply, and not the forwarding');
  }
});

test('forwarding: the target has the message already: the automatic reply is still sent', async () => {
  const world = await rulesWorld({ [ANNA]: 'vacation "Away.";' });
  await forward(world, ANNA, BO);
  const delivery = letter(1, { recipients: [ANNA, BO] });
  for (const recipient of [BO, ANNA]) await world.store.deliver({ ...delivery, recipients: [recipient] });
  assert.deepEqual([queued(world), letters(world, BO)], [[STRANGER], ['INBOX: letter 1']]);
});

test("forwarding: the log ends behind any record, and the hub tries again: the scripts' actions are done once", async () => {
  const organisation = 'redirect :copy "archive@far.test"; fileinto :copy "Archive";';
  const world = await rulesWorld({ '': organisation, [ANNA]: 'vacation "Away.";' });
  await forward(world, ANNA, FAR);
  const before = world.journal.records.length;
  await world.store.deliver(letter(1));
  for (let count = before; count <= world.journal.records.length; count++) {
    const next = takenOver(world, count);
    for (const attempt of [letter(1), letter(1)]) await next.store.deliver(attempt);
    assert.deepEqual([queued(next), letters(next, ANNA)], [[FAR, 'archive@far.test', STRANGER], ['Archive: letter 1']]);
  }
});

test('forwarding: its target is gone, and the message comes back: it is filed, without a second reply', async () => {
  const world = await rulesWorld({ '': 'redirect :copy "archive@far.test";' });
  await setScript(world, ANNA, 'vacation :seconds 0 "Away.";');
  await forward(world, ANNA, REMOTE);
  await world.store.deliver(letter(1));
  const keeper = keeperReference(world.store.mailboxByAddress(ANNA) ?? assert.fail());
  await world.store.deliver({ ...letter(1), recipients: [keeper] });
  assert.deepEqual(
    [queued(world), letters(world, ANNA)],
    [[REMOTE, 'archive@far.test', STRANGER], ['INBOX: letter 1']],
  );
});

test("forwarding: the message comes back under another id, as in async mode: the organisation's copy is filed once", async () => {
  const world = await rulesWorld({ '': 'fileinto :copy :create "Archive";' });
  await forward(world, ANNA, REMOTE);
  await world.store.deliver(letter(1));
  const keeper = keeperReference(world.store.mailboxByAddress(ANNA) ?? assert.fail());
  await world.store.deliver({ ...letter(1), deliveryId: letter(2).deliveryId, recipients: [keeper] });
  assert.deepEqual(letters(world, ANNA).toSorted(), ['Archive: letter 1', 'INBOX: letter 1']);
});
