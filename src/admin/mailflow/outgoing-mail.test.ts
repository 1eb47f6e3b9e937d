import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moveMailbox } from '../../directory/testing/login-world.ts';
import { withActive, withScript } from '../../mail/sieve/script-set.ts';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { CONNECTOR } from '../../store/testing/rules-world.ts';
import { makeMailbox, newDelivery } from '../../store/testing/store-world.ts';
import { hostingWorld } from '../testing/hosting-world.ts';
import { holdTexts } from './outgoing-mail.ts';

const ANNA = 'anna@own.test';

test('Get-Message: mail of a locked account: shows why it is held, also when the account is in another storage group', async () => {
  const { first, second, hoster, customer } = hostingWorld();
  const { mailbox } = await makeMailbox(first, ANNA);
  const received = `from pc ([192.0.2.1], logged in as ${ANNA}) by hub1`;
  for (const [index, submitter] of [mailbox.guid, 'f'.repeat(32)].entries()) {
    const trace = encodeTrace({ received, names: new Map(), submitter });
    await first.outbox.accept(newDelivery(index + 1, ['x@far.test'], { trace, sender: ANNA }));
  }
  const reasons = async (run = hoster) => (await run('Get-Message')).map((row) => row['HoldReason']);
  assert.deepEqual(await reasons(), [null, holdTexts.purged]);
  await first.recipients.setLocked(mailbox.id, true);
  assert.equal((await reasons())[0], holdTexts.locked);
  // The target of a move must have a longer log than the source.
  for (const name of 'abcd') await makeMailbox(second, `${name}@own.test`);
  const id = await moveMailbox(mailbox.guid, first, second);
  assert.equal((await reasons(customer))[0], holdTexts.locked);
  await second.recipients.remove(id);
  assert.equal((await reasons())[0], holdTexts.removed);
  await second.recipients.bringBack(id, null);
  await second.recipients.setLocked(id, false);
  assert.equal((await reasons())[0], null);
});

test("held mail: a customer's help desk: can remove what her user sent without a sender, or redirected", async () => {
  const { first, as, hoster } = hostingWorld();
  await first.outbox.settings.set('connector/out', Buffer.from(JSON.stringify(CONNECTOR)));
  for (const [index, address] of [ANNA, 'max@rival.test', 'cy@rival.test'].entries()) {
    const { mailbox } = await makeMailbox(first, address);
    const script = `redirect "redirected${index % 2}@far.test";`;
    await first.scripts.change(mailbox.id, (all) => withActive(withScript(all, 'a', script), 'a'));
    const received = `from pc ([192.0.2.1], logged in as ${address}) by hub1`;
    const trace = encodeTrace({ received, names: new Map(), submitter: mailbox.guid });
    await first.outbox.accept(newDelivery(index + 1, [`direct${index}@far.test`], { trace, sender: '' }));
  }
  await first.deliver(newDelivery(4, [ANNA]));
  await first.deliver(newDelivery(5, ['max@rival.test']));
  await first.deliver(newDelivery(6, [ANNA, 'max@rival.test']));
  // Both redirect to the same address, so one queued recipient stands for both.
  await first.deliver(newDelivery(7, ['cy@rival.test', ANNA]));
  const helpDesk = as(['own.test'], 'Recipient Administrator');
  const rows = await helpDesk('Get-Message');
  assert.deepEqual(rows.map((row) => String(row['Recipients'])).sort(), [
    'direct0@far.test (waiting)',
    'redirected0@far.test (waiting)',
  ]);
  for (const { Identity } of rows) await helpDesk('Remove-Message', { Identity, WithNDR: false });
  assert.deepEqual([(await helpDesk('Get-Message')).length, (await hoster('Get-Message')).length], [0, 5]);
});

test("Remove-Message -Sender: a customer: removes her users' mail of that sender, and nobody else's", async () => {
  const { first, customer, hoster } = hostingWorld();
  const queue = (id: number, login: string, sender: string) => {
    const trace = `from pc ([192.0.2.1], logged in as ${login}) by hub1`;
    return first.outbox.accept(newDelivery(id, ['x@far.test'], { trace, sender }));
  };
  await queue(1, 'max@rival.test', ANNA);
  await queue(2, `jo${ANNA}`, `jo${ANNA}`);
  for (let id = 3; id < 103; id++) await queue(id, ANNA, ANNA);
  assert.deepEqual(await customer('Remove-Message', { Sender: ANNA, WithNDR: false }), [{ Removed: 100 }]);
  assert.equal((await hoster('Get-Message', { Sender: ANNA })).length, 1);
  assert.deepEqual(await hoster('Remove-Message', { Sender: 'own.test', WithNDR: false }), [{ Removed: 2 }]);
});
