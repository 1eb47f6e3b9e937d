import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sessionLimits } from '../limits.ts';
import { Client, type ClientOptions, literal, makeWorld } from './testing/imap-world.ts';

/** Both have INBOX open, with two messages. */
async function twoClients(options: ClientOptions = {}, open = 'SELECT') {
  const world = await makeWorld();
  const [desk, phone] = [new Client(world), new Client(world, options)];
  await desk.say(`a APPEND INBOX ${literal('x')} ${literal('y')}`, 'a SELECT INBOX');
  await phone.say(`a ${open} INBOX`);
  return { desk, phone };
}

const TOLD_FIRST = /^\* FLAGS \(.* Paid\)\n\* OK \[PERMANENTFLAGS \(.* Paid \\\*\)\].*\n\* \d (FETCH|EXISTS)/;

test('keywords: a new one is stored: whoever has the folder open hears FLAGS before it is shown, once', async () => {
  for (const command of ['NOOP', 'FETCH 1 FLAGS', 'UID FETCH 1 BODY[]', 'STORE 1 +FLAGS (\\Seen)']) {
    const { desk, phone } = await twoClients();
    assert.match(await desk.say('a STORE 1 +FLAGS (Paid)'), TOLD_FIRST);
    assert.match(await phone.say(`a ${command}`), TOLD_FIRST, command);
    assert.doesNotMatch(await desk.say('a STORE 2 +FLAGS (PAID)'), /^\* FLAGS/m);
    assert.doesNotMatch(await phone.say('a FETCH 1:* FLAGS'), /^\* FLAGS/m);
  }
});

test('keywords: a new one comes silently, by APPEND or by COPY: it is told, also in IDLE', async () => {
  const append = `(Paid) ${literal('z')}`;
  for (const commands of [
    ['a STORE 1 +FLAGS.SILENT (Paid)'],
    [`a APPEND INBOX ${append}`],
    ['a CREATE bills', `a APPEND bills ${append}`, 'a SELECT bills', 'a COPY 1 INBOX'],
  ]) {
    const { desk, phone } = await twoClients();
    await phone.say('a IDLE');
    assert.match(await desk.say(...commands), /^\* FLAGS \(.* Paid\)/m);
    assert.match(await phone.settle(), TOLD_FIRST);
  }
});

test('keywords: a folder that is only examined: the new one is told, and no flag as lasting', async () => {
  const { desk, phone } = await twoClients({}, 'EXAMINE');
  await desk.say('a STORE 1 +FLAGS (Paid)');
  assert.match(await phone.say('a NOOP'), /^\* FLAGS \(.* Paid\)\n\* OK \[PERMANENTFLAGS \(\)\]/);
});

test('keywords: more than are told: one list for all messages, and none behind it', async () => {
  const { desk, phone } = await twoClients({ limits: { ...sessionLimits, toldKeywords: 2 } });
  await desk.say('a STORE 1 +FLAGS (one)', 'a STORE 2 +FLAGS (second third)');
  const lists = (await phone.say('a NOOP', 'a FETCH 1:* FLAGS')).match(/(?<=^\* FLAGS .*Draft ).*\)/gm);
  assert.deepEqual([...(lists ?? [])], ['one second)']);
});
