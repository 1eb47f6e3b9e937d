/** Ways around the mail policy that take several steps: a message meets other rules at each of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNA, BO, EVA, FIRST, LOG, REJECT, startRules } from '../life-cycle/start-rules.ts';
import { FRIEND, SECOND, STRANGER } from '../life-cycle/world/names.ts';

type Story = Awaited<ReturnType<typeof startRules>>;

const VACATION = 'require "vacation"; vacation :subject "Away" "Back soon";';
const to = (address: string): string => `To: ${address}\nSubject: Hello\n\nText\n`;
const setScript = ({ run }: Story, Mailbox: string, Script: string) =>
  run('Set-SieveScript', { Identity: 'own', Mailbox, Script, Active: true });

test('automatic reply: a rule names its author as a recipient: neither the condition nor the exception covers it', async (t) => {
  const story = await startRules(t);
  await setScript(story, BO, VACATION);
  await story.rule('For', { SentTo: [BO], PrependSubject: '[For]' });
  await story.rule('Others', { ExceptIfSentTo: [BO], PrependSubject: '[Others]' });
  await story.send(ANNA, [BO], to(BO));
  assert.deepEqual(await story.subjects(BO, ANNA), ['[For] Hello', '[Others] Away']);
});

test('automatic reply: it comes back, and its author passes it on: an exception for her covers the target', async (t) => {
  for (const isRedirect of [true, false]) {
    const story = await startRules(t);
    await setScript(story, BO, isRedirect ? `${VACATION} redirect "${LOG}"; keep;` : VACATION);
    const forward = (Identity: string, ForwardingAddress: string) =>
      story.run('Set-Mailbox', { Identity, ForwardingAddress, DeliverToMailboxAndForward: true });
    if (!isRedirect) await forward(BO, LOG);
    await forward(ANNA, BO);
    await story.rule('Stop', { SentTo: [LOG], ExceptIfSentTo: [BO], ...REJECT });
    await story.send(ANNA, [BO], to(BO));
    assert.deepEqual(await story.subjects(LOG), ['Hello | Away']);
  }
});

test("automatic reply: another customer forwards it: it is still an outsider's mail there", async (t) => {
  const story = await startRules(t);
  await setScript(story, EVA, VACATION);
  await story.run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: BO });
  await story.rule('Theirs', { FromScope: 'NotInOrganization', SentTo: [BO], PrependSubject: '[Theirs]' }, 'a.test');
  await story.rule('Ours', { FromScope: 'InOrganization', SentTo: [BO], PrependSubject: '[Ours]' }, 'a.test');
  await story.send(ANNA, [EVA], to(EVA));
  assert.deepEqual(await story.subjects(BO), ['[Theirs] Away']);
});

test("fields: a customer's rule first applies behind a forwarding: the organisation's field still wins", async (t) => {
  const { run, rule, send, mailOf, subjects } = await startRules(t);
  await rule('Field', { SetHeaderName: 'X-By', SetHeaderValue: 'organisation' });
  await rule('Field', { SetHeaderName: 'x-by', SetHeaderValue: 'b.test' }, 'b.test');
  await run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: EVA });
  for (const recipient of [EVA, ANNA]) await send(STRANGER, [recipient]);
  await subjects();
  const fields = mailOf(EVA).map((text) => text.match(/^X-By: .*/gim));
  assert.deepEqual(fields, [['X-By: organisation'], ['X-By: organisation']]);
});

for (const way of ['envelope', 'redirect'])
  for (const domain of ['a.test', 'b.test'])
    test(`alias in another domain: named by the ${way}: the rules and the block list of ${domain} apply`, async (t) => {
      const story = await startRules(t);
      const { world, run, rule, send, subjects } = story;
      world.readCustomersFromRegister();
      await run('Set-Mailbox', { Identity: BO, AddEmailAddress: ['bo@b.test'] });
      const other = domain === 'a.test' ? EVA : ANNA;
      await setScript(story, other, 'redirect "bo@b.test";');
      const recipient = way === 'envelope' ? 'bo@b.test' : other;
      await rule('Tag', { PrependSubject: '[T]' }, domain);
      await send(STRANGER, [recipient]);
      assert.deepEqual(await subjects(BO), ['[T] Hello']);
      await run('Set-SenderFilterConfig', { Domain: domain, Block: STRANGER });
      const isAccepted = await world.finish(world.frontEnd.connect('smtp').send(STRANGER, recipient, 'Again'));
      assert.deepEqual([isAccepted, await subjects(BO)], [way === 'redirect', ['[T] Hello']]);
    });

test('alias in another domain: the storage group is down: mail waits, unless the hub knows the primary address', async (t) => {
  const { world, run, rule, subjects } = await startRules(t);
  await run('Set-Mailbox', { Identity: LOG, AddEmailAddress: ['log@b.test'] });
  await rule('Tag', { PrependSubject: '[T]' }, 'a.test');
  const sendTo = (address: string) => world.finish(world.frontEnd.connect('smtp').send(STRANGER, address, 'Hello'));
  await sendTo(ANNA);
  for (const isKnown of [false, true]) {
    world.cluster.hosted(SECOND).stop();
    assert.equal(await sendTo('log@b.test'), isKnown);
    await world.failOver(SECOND);
    await sendTo('log@b.test');
  }
  assert.deepEqual(await subjects(LOG), ['[T] Hello | [T] Hello | [T] Hello']);
});

test("renamed member: it is in another storage group, and now another customer's: that customer's rules apply", async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [LOG], StorageGroup: FIRST });
  await run('Set-Mailbox', { Identity: LOG, PrimarySmtpAddress: 'log@b.test', RemoveEmailAddress: [LOG] });
  await rule('Tag', { PrependSubject: '[B]' }, 'b.test');
  await send(STRANGER, ['all@a.test']);
  assert.deepEqual(await subjects('log@b.test'), ['[B] Hello']);
});

test('external journal: members in two storage groups forward to outside: it gets one copy', async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  await run('New-DistributionGroup', { Identity: 'all@a.test', Members: [ANNA, LOG], StorageGroup: FIRST });
  await run('Set-Mailbox', { Identity: ANNA, ForwardingAddress: FRIEND });
  await run('Set-Mailbox', { Identity: LOG, ForwardingAddress: 'other@near.test' });
  await rule('Journal', { SentToScope: 'NotInOrganization', BlindCopyTo: ['archive@near.test'] });
  await send(STRANGER, ['all@a.test']);
  assert.deepEqual(await subjects(FRIEND, 'other@near.test', 'archive@near.test'), ['Hello', 'Hello', 'Hello']);
});

test("journal: its customer's rule and a blocked customer's name it: the copy counts as its own customer's", async (t) => {
  const { run, rule, send, subjects } = await startRules(t);
  for (const Domain of ['a.test', 'b.test']) await rule('Journal', { Domain, BlindCopyTo: [LOG] });
  await run('Set-SenderFilterConfig', { Domain: 'a.test', Block: 'b.test' });
  await send(STRANGER, [EVA, ANNA]);
  assert.deepEqual(await subjects(LOG), ['Hello']);
});
