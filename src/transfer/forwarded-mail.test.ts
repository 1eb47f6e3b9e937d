import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type DeliveryTrace, encodeTrace } from '../mail/transit/delivery-trace.ts';
import type { AcceptedRecipient } from '../transport/reception/acceptance.ts';
import { wasDeliveredToAll } from '../transport/reception/delivery-loop.ts';
import { ANNA, BO, CARLA, FIRST, TwoStorageGroups } from './testing/two-storage-groups.ts';

const [HOME, PRIVATE, BANK] = ['anna@home.test', 'private@home.test', 'notice@bank.test'];
const RECEIVED = 'from pc ([192.0.2.1]) by hub1 with ESMTP id a; today';
const LOGGED_IN = `from pc ([192.0.2.1], logged in as ${CARLA}) by hub1 with ESMTPSA id a; today`;
const SPAM = 'Yes, score=9.0';

interface Mail extends Partial<DeliveryTrace> {
  readonly sender?: string;
  readonly from?: string;
  readonly to?: readonly (string | AcceptedRecipient)[];
}

/** Anna and Bo have their mail forwarded to one smarthost. */
async function forwarding(t: TestContext) {
  const story = await TwoStorageGroups.start();
  t.after(() => story.hub.close());
  const { here } = story;
  story.groups[0].activate('node1', here);
  story.groups[1].activate('node1', story.there);
  const connector = { name: 'out', addressSpaces: ['*'], smartHosts: [{ host: 'relay.test', port: 25 }], fqdn: null };
  const rest = { user: null, password: null, requiresTls: false, isEnabled: true };
  await here.outbox.settings.set('connector/out', Buffer.from(JSON.stringify({ ...connector, ...rest })));
  for (const [address, to] of Object.entries({ [ANNA]: HOME, [BO]: PRIVATE }))
    await here.recipients.forward(here.mailboxByAddress(address)?.id ?? 0, { to, elsewhere: [to] });
  await story.pass(2);
  /** What leaves because of it. */
  const send = async ({ sender = BANK, from = sender, to = [ANNA], ...facts }: Mail) => {
    await story.hub.accept({
      sender,
      recipients: to.map((address) => (typeof address === 'string' ? { address, storageGroup: FIRST } : address)),
      bytes: Buffer.from(`From: ${from}\r\n\r\nhello\r\n`),
      trace: encodeTrace({ received: RECEIVED, names: new Map(), ...facts }),
      hasOneReply: true,
    });
    await story.pass(4);
    assert.deepEqual(here.outbox.idsBehind(0, 9), []);
    return story.left.splice(0).map((job) => {
      const text = [job.signatures, job.bytes].join('');
      return { sender: job.sender, to: job.recipients, text, isSigned: text.includes('DKIM-Signature') };
    });
  };
  return { story, send };
}

const outgoing = (address: string): AcceptedRecipient => ({ address, storageGroup: FIRST, isOutgoing: true });

test('what leaves: by its origin, also in the trace of an old release: only what was written here is signed', async (t) => {
  const { send } = await forwarding(t);
  const mails: readonly [Mail, boolean][] = [
    [{ origin: 'login' }, true],
    [{ origin: 'neighbour' }, true],
    [{ origin: 'redirect', received: LOGGED_IN }, false],
    [{ origin: 'outside' }, false],
    [{ received: LOGGED_IN }, true],
    [{ received: RECEIVED.replace(';', ' for <"], logged in as x)"@example.test>;') }, false],
  ];
  for (const to of [[ANNA], [outgoing(HOME)]])
    for (const [mail, isSigned] of mails) {
      const [left] = await send({ ...mail, sender: CARLA, from: 'boss@example.test', to });
      assert.equal(left?.isSigned, isSigned, JSON.stringify(mail));
      assert.doesNotMatch(left?.text ?? '', /carla/, 'who had logged in stays here');
    }
});

test('forwarding: two people of one message: each copy names its own, and is known again when it comes back', async (t) => {
  const { send } = await forwarding(t);
  const left = await send({ to: [ANNA, BO] });
  const text = (name: string) => `Delivered-To: ${name}\r\nReceived: ${RECEIVED}\r\nFrom: ${BANK}\r\n\r\nhello\r\n`;
  assert.deepEqual(
    left.map((each) => [each.to, each.text]),
    [
      [[HOME], text(ANNA)],
      [[PRIVATE], text(BO)],
    ],
  );
  assert.equal(wasDeliveredToAll(Buffer.from(text(ANNA)), [ANNA]), true);
});

test('forwarding: the envelope sender: ours, but never so that SPF vouches for a stranger who writes in our name', async (t) => {
  const { send } = await forwarding(t);
  const rewritten = /^SRS0=\w{8}=\w\w=bank\.test=notice@example\.test$/;
  const mails: readonly [Mail, RegExp][] = [
    [{}, rewritten],
    [{ origin: 'neighbour' }, rewritten],
    [{ sender: '', from: BANK }, /^$/],
    [{ sender: 'scanner' }, /^$/],
    [{ sender: CARLA, origin: 'login' }, /^carla@/],
    [{ sender: CARLA }, /^$/],
    [{ from: CARLA }, /^notice@bank/],
    [{ from: `<boss@sub.example.test> <${BANK}>` }, /^notice@bank/],
    [{ from: CARLA, results: 'example.test; dmarc=pass header.from=example.test' }, rewritten],
  ];
  for (const [mail, sender] of mails) assert.match((await send(mail))[0]?.sender ?? '?', sender, JSON.stringify(mail));
});

test('forwarding: it fails later: the report finds the sender by the return address, and is not signed', async (t) => {
  const { story, send } = await forwarding(t);
  const address = (await send({}))[0]?.sender ?? '';
  assert.deepEqual(await story.hub.returnRoute(address.toLowerCase()), outgoing(BANK));
  const long = `${'bounces-'.repeat(10)}@list.test`;
  assert.deepEqual(await story.hub.returnRoute((await send({ sender: long }))[0]?.sender ?? ''), outgoing(long));
  for (const other of [address.replace('notice', 'other'), address.replace('@example', '@elsewhere'), ANNA])
    assert.equal(await story.hub.returnRoute(other), undefined);
  const [report] = await send({ origin: 'outside', sender: '', from: 'postmaster@example.test', to: [outgoing(BANK)] });
  assert.deepEqual([report?.sender, report?.to, report?.isSigned], ['', [BANK], false]);
});

test('forwarding: it is refused: a signed report from our domain, which does not tell where the mail was to go', async (t) => {
  const { story, send } = await forwarding(t);
  story.refusals.set(HOME, `550 5.1.1 <${HOME}>: unknown at mx.home.test`);
  const [, report] = await send({});
  assert.deepEqual([report?.sender, report?.to, report?.isSigned], ['', [BANK], true]);
  assert.match(
    report?.text ?? '',
    /^From: .*<postmaster@example\.test>\r$[\s\S]*rfc822; anna@example\.test\r[\s\S]*5\.1\.1/m,
  );
  assert.doesNotMatch(report?.text ?? '', /home\.test/);
});

test('spam: for somebody who forwards, or a group with somebody outside: it stays in Junk, and nobody is told', async (t) => {
  const { story, send } = await forwarding(t);
  const { here } = story;
  const inJunk = (address: string) =>
    here.folders(here.mailboxByAddress(address)?.id ?? 0).find((each) => each.specialUse === '\\Junk')?.messageCount;
  assert.deepEqual(await send({ spam: SPAM }), []);
  await here.recipients.createGroup({ address: 'all@example.test', displayName: '' }, [BO, HOME], [HOME]);
  assert.deepEqual(await send({ spam: SPAM, to: ['all@example.test'] }), []);
  assert.deepEqual([inJunk(ANNA), inJunk(BO)], [1, 1]);
  assert.equal((await send({ spam: 'No, score=1.0' })).length, 1);
});
