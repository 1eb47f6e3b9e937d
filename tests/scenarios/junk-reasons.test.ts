/** Each way into Junk, from the hub to the header and message tracking. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ownerMethods } from '../../src/copy-api/accounts/owner-methods.ts';
import { junkFieldIn } from '../../src/mail/transit/trace-header.ts';
import { defaultTransportSettings } from '../../src/settings/transport-settings.ts';
import { PASSWORD, startWorld } from '../life-cycle/start-world.ts';
import { FORGED, filterByWords } from '../support/filter-by-words.ts';

const [ANNA, BO, EVA, SENDER] = ['anna@a.test', 'bo@a.test', 'eva@b.test', 'x@far.test'];

async function start(t: TestContext) {
  const parts = await startWorld(t, [[ANNA, BO], [EVA]], {
    ...filterByWords,
    settings: () => defaultTransportSettings,
  });
  const { world, messagesOf } = parts;
  /** The codes in each user's copy in Junk. Tracking must have the same text. */
  const send = async (subject: string, to = [ANNA, BO, EVA], sender = 'y@other.test') => {
    const text = `From: ${SENDER}\r\nSubject: ${subject}\r\n\r\nHello\r\n`;
    for (const { tracked } of world.groups) tracked.length = 0;
    await world.finish(world.frontEnd.connect('smtp').replyCodes(sender, to, text));
    await world.deliverWaitingMail();
    return [ANNA, BO, EVA].map((user) => {
      const copy = messagesOf(user, 'Junk').find((each) => each.includes(text));
      const field = (copy && junkFieldIn(copy))?.replaceAll('\r\n', '').trim();
      const [, codes = '-', words] = /^(\S+); (.*)$/.exec(field ?? '') ?? [];
      const notes = world.groups
        .flatMap(({ tracked }) => tracked)
        .filter(({ recipients }) => recipients.includes(user));
      const note = notes.find(({ detail }) => detail?.startsWith('in Junk'))?.detail;
      assert.equal(note, words && `in Junk, because ${words}`);
      return codes;
    });
  };
  return { ...parts, send };
}

test("junk reasons: the hub's causes: each is named, also for a group's member in another storage group", async (t) => {
  const { run, send } = await start(t);
  await run('New-DistributionGroup', { Identity: 'team@a.test', Members: [BO, EVA] });
  await run('New-TransportRule', { Name: 'hold', SubjectContainsWords: ['ruled'], Quarantine: true });
  for (const [subject, codes] of [
    ['clean', '-'],
    ['spam', 'filter'],
    ['virus', 'virus'],
    [FORGED, 'dmarc'],
    [`virus ${FORGED}`, 'virus,dmarc'],
    [`spam ${FORGED}`, 'dmarc,filter'],
    ['ruled', 'transport-rule'],
    ['ruled spam', 'transport-rule,filter'],
  ] as const)
    assert.deepEqual(await send(subject, [ANNA, 'team@a.test']), [codes, codes, codes], subject);
});

test('junk reasons: lists and scripts: each recipient of one message gets her own', async (t) => {
  const { world, run, send } = await start(t);
  const settings = await world.finish(world.frontEnd.openSettings(BO, PASSWORD));
  const rule = {
    name: 'ads',
    isOn: true,
    needsAll: true,
    conditions: [{ field: 'subject', test: 'contains', text: ' ad' }],
    folder: 'Junk',
    marksRead: false,
    flags: false,
  } as const;
  await world.finish(settings!.change(ownerMethods.setSimpleRules, { rules: [rule] }));
  assert.deepEqual(await send('an ad'), ['-', 'user-rule', '-']);
  assert.deepEqual(await send('a spam ad'), ['filter', 'filter', 'filter']);
  const script = 'require "fileinto"; if header :contains "subject" "lottery" { fileinto "Junk"; }';
  await run('Set-SieveScript', { Identity: 'all', Script: script, Active: true });
  assert.deepEqual(await send('lottery'), Array(3).fill('organisation-rule'));
  await run('Set-SenderFilterConfig', { Mailbox: ANNA, Block: SENDER });
  await run('Set-SenderFilterConfig', { Domain: 'b.test', Block: SENDER });
  assert.deepEqual(await send('hello'), ['user-block-list', '-', 'domain-block-list']);
  await run('Set-SenderFilterConfig', { Mailbox: BO, Allow: SENDER });
  assert.deepEqual(await send('spam'), ['user-block-list,filter', '-', 'domain-block-list,filter']);
  assert.deepEqual(await send('another spam ad'), ['user-block-list,filter', 'user-rule', 'domain-block-list,filter']);
});
