import assert from 'node:assert/strict';
import { test } from 'node:test';
import PostalMime from 'postal-mime';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { addressIn } from '../../mail/transit/recipient-reference.ts';
import { ANNA, BO, letter, mailOf, outboxOf, rulesWorld, sendOn, takenOver } from '../testing/rules-world.ts';
import type { World } from '../testing/store-world.ts';

const PAGER = 'pager@far.test';
const notified = (world: World) => outboxOf(world).map(({ to }) => to.join());

test('notify: a script that forges an author and header fields: sends a plain notification from the mailbox', async () => {
  const uri = `mailto:${PAGER}?cc=b@far.test&from=boss@example.test&auto-submitted=no&body=Gr%C3%BC%C3%9Fe%0A.`;
  const script = `notify :from "boss@example.test" :importance "1" :message "Look\nBcc: x@far.test" "${uri}";`;
  const world = await rulesWorld({ [ANNA]: script });
  await world.store.deliver(letter(1));
  const [sent] = outboxOf(world);
  assert.deepEqual(
    [sent?.sender, notified(world), mailOf(world, ANNA)],
    ['', [`${PAGER},b@far.test`], ['INBOX: letter 1']],
  );
  const read = await PostalMime.parse(sent?.bytes ?? '');
  const field = (name: string) => read.headers.filter(({ key }) => key === name).map(({ value }) => value);
  assert.deepEqual([read.from?.address, read.subject, field('bcc')], [ANNA, 'Look Bcc: x@far.test', []]);
  assert.deepEqual(field('auto-submitted'), [`auto-notified; owner-email="${ANNA}"`]);
  assert.deepEqual([field('cc'), field('importance')], [['<b@far.test>'], ['High']]);
  assert.match(read.text ?? '', /^Grüße\r?\n\./);
});

test('notify: two users notify each other: the notification causes no other, and no automatic reply', async () => {
  const world = await rulesWorld({
    [ANNA]: `notify "mailto:${BO}";`,
    [BO]: `notify "mailto:${ANNA}"; vacation "Away";`,
  });
  await world.store.deliver(letter(1));
  assert.equal(await sendOn(world), 1);
  assert.deepEqual([mailOf(world, BO), notified(world)], [['INBOX: Notification: letter 1'], []]);
});

test('notify: spam, automatic mail and mail that has been here: are delivered without a notification', async () => {
  const world = await rulesWorld({ [ANNA]: `notify "mailto:${PAGER}";` });
  const trace = encodeTrace({ received: 'from x', names: new Map(), spam: 'Yes, score=9.0' });
  const letters = [{ trace }, { header: 'Auto-Submitted: auto-replied\r\n' }, { header: `Delivered-To: ${ANNA}\r\n` }];
  for (const [id, each] of letters.entries()) await world.store.deliver(letter(id, each));
  assert.deepEqual([notified(world), mailOf(world, ANNA).length], [[], 3]);
  await world.store.deliver(letter(9, { header: 'Auto-Submitted: no\r\nList-Id: <l.x>\r\n' }));
  assert.deepEqual(notified(world), [PAGER]);
});

test("notify: external redirects are forbidden: only the user's external recipients are left out", async () => {
  const script = `notify "mailto:${PAGER},${BO}"; fileinto "Archive";`;
  const world = await rulesWorld({ '': 'notify "mailto:audit@far.test";', [ANNA]: script });
  await world.store.scripts.setRedirectsOutside(false);
  await world.store.deliver(letter(1));
  assert.deepEqual(
    [notified(world).map(addressIn), mailOf(world, ANNA)],
    [['audit@far.test', BO], ['Archive: letter 1']],
  );
});

test('notify: the log ends behind any record of the delivery, and the hub tries again: each is queued once', async () => {
  const script = `notify "mailto:${PAGER}"; notify "mailto:b@far.test";`;
  const world = await rulesWorld({ [ANNA]: script, [BO]: `notify "mailto:${PAGER}"; discard;` });
  const [delivery, before] = [letter(1, { recipients: [ANNA, BO] }), world.journal.records.length];
  await world.store.deliver(delivery);
  for (let count = before; count <= world.journal.records.length; count++) {
    const next = takenOver(world, count);
    for (const attempt of [delivery, delivery]) await next.store.deliver(attempt);
    assert.deepEqual([notified(next), mailOf(next, ANNA).length], [[PAGER, 'b@far.test', PAGER], 1], `behind ${count}`);
  }
});

test('notify: many recipients of one message have such a rule: at most 100 notifications are queued', async () => {
  const recipients = Array.from({ length: 11 }, (_, index) => `u${index}@example.test`);
  const script = recipients.slice(1).map((_, index) => `notify "mailto:${index}@far.test";`);
  const world = await rulesWorld(Object.fromEntries(recipients.map((address) => [address, script.join('')])));
  await world.store.deliver(letter(1, { recipients }));
  assert.deepEqual([notified(world).length, mailOf(world, 'u10@example.test').length], [100, 1]);
});

test('notify: mail from outside keeps coming: 300 addresses are notified an hour and 1,000 a day, also after a failover', async () => {
  const pagers = Array.from({ length: 10 }, (_, index) => `${index}@far.test`);
  let world = await rulesWorld({ '': 'notify "mailto:audit@far.test";', [ANNA]: `notify "mailto:${pagers.join()}";` });
  let id = 0;
  /** How many addresses Anna's script notifies of 31 messages. */
  const flood = async (): Promise<number> => {
    const count = () => notified(world).filter((to) => to === pagers.join()).length * pagers.length;
    const before = count();
    for (const last = id + 31; id < last; id++) await world.store.deliver(letter(id));
    return count() - before;
  };
  assert.equal(await flood(), 300);
  world = takenOver(world);
  assert.equal(await flood(), 0);
  const nextDayMs = Math.ceil(world.clock.nowMs / 86_400_000) * 86_400_000;
  for (const [hour, expected] of [300, 300, 300, 100].entries()) {
    world.clock.nowMs = nextDayMs + hour * 3_600_000;
    assert.equal(await flood(), expected);
  }
  const audited = notified(world).filter((to) => to === 'audit@far.test');
  assert.deepEqual([audited.length, mailOf(world, ANNA).length], [id, id]);
});
