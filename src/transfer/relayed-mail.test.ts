import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { encodeTrace } from '../mail/transit/delivery-trace.ts';
import type { Origin } from '../mail/transit/origin.ts';
import { ANNA, CARLA, TwoStorageGroups } from './testing/two-storage-groups.ts';

const [OLD, OLDER] = ['old@example.test', 'older@example.test'];
const HELLO = 'Subject: hello\r\n\r\nhello\r\n';

async function halfMoved(t: TestContext) {
  const story = await TwoStorageGroups.start();
  t.after(() => story.hub.close());
  story.relayDomains = ['example.test'];
  story.groups[0].activate('node1', story.here);
  story.groups[1].activate('node1', story.there);
  const connector = { name: 'old', addressSpaces: ['example.test'], smartHosts: [{ host: 'old.test', port: 25 }] };
  const rest = { fqdn: null, user: null, password: null, requiresTls: false, isEnabled: true };
  for (const { outbox } of [story.here, story.there])
    await outbox.settings.set('connector/old', Buffer.from(JSON.stringify({ ...connector, ...rest })));
  await story.pass(2);
  /** What leaves because of it. */
  const send = async (to: readonly string[], text = HELLO, origin: Origin = 'outside', sender: string = CARLA) => {
    const responses = await Promise.all(to.map((address) => story.hub.resolve(address)));
    const recipients = responses.filter((response) => response.outcome === 'known');
    const trace = encodeTrace({ received: 'from pc by hub1; today', names: new Map(), origin });
    await story.hub.accept({ sender, recipients, bytes: Buffer.from(text), trace, hasOneReply: true });
    await story.pass(4);
    return story.left.splice(0).map((job) => ({ ...job, text: [job.signatures, job.bytes].join('') }));
  };
  return { story, send };
}

test('internal relay: some have moved: they get their mail here, the others by the connector, with its sender', async (t) => {
  const { story, send } = await halfMoved(t);
  const [left, ...more] = await send([ANNA, OLD], HELLO, 'outside', 'x@outside.test');
  assert.deepEqual([left?.sender, left?.recipients, more], ['x@outside.test', [OLD], []]);
  assert.equal(story.count(story.here, ANNA), 1);
  assert.equal((await story.hub.resolve('x@outside.test')).outcome, 'not-local');
  await story.here.recipients.forward(story.here.mailboxByAddress(ANNA)?.id ?? 0, { to: OLD, elsewhere: [OLD] });
  assert.deepEqual((await send([ANNA]))[0]?.recipients, [OLD]);
  story.relayDomains = [];
  assert.equal((await story.hub.resolve(OLD)).outcome, 'unknown');
});

test('internal relay: the other server sends it back: it ends, and its sender is told', async (t) => {
  const { story, send } = await halfMoved(t);
  const [first] = await send([OLD]);
  assert.deepEqual([await send([OLD], first?.text), story.count(story.there, CARLA)], [[], 1]);
  assert.equal((await send([OLDER], first?.text)).length, 1, 'for somebody else it is no loop');
  const [both] = await send([OLD, OLDER]);
  assert.doesNotMatch(both?.text ?? OLD, /old(er)?@/);
  const [again] = await send([OLD, OLDER], both?.text);
  assert.deepEqual([await send([OLD, OLDER], again?.text), story.count(story.there, CARLA)], [[], 2]);
});

test('mail that leaves: long lines and 8-bit text: ours is mended and signed, that of strangers stays', async (t) => {
  const { send } = await halfMoved(t);
  const text = `Subject: ü\r\n\r\n${'x'.repeat(2_000)}\r\n`;
  const [ours] = await send([OLD], text, 'login');
  assert.doesNotMatch(ours?.text ?? text, /x{999}/);
  assert.ok(ours?.text.includes('DKIM-Signature') === true && ours.inSevenBits !== undefined);
  const [foreign] = await send([OLD], text);
  assert.ok(foreign?.text.endsWith(text) === true && foreign.inSevenBits === undefined);
});
