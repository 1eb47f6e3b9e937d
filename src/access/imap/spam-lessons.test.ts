import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from './testing/imap-world.ts';

test('lessons: into Junk is spam, out of it is ham; throwing away, sorting and uploading teach nothing', async () => {
  const world = await makeWorld();
  const client = new Client(world);
  const { spamLessons } = world.store;
  const file = async (command: string, from: string, to: string): Promise<string[]> => {
    const last = spamLessons.after().at(-1);
    const message = literal('Subject: x\r\n\r\ny\r\n');
    await client.say(`a CREATE "${from}"`, `b CREATE "${to}"`, `c APPEND "${from}" ${message}`, `d SELECT "${from}"`);
    assert.match(await client.say(`e ${command} * "${to}"`), /^e OK /m);
    return spamLessons.after(last).map(({ isSpam }) => (isSpam ? 'spam' : 'ham'));
  };
  for (const command of ['MOVE', 'COPY', 'UID MOVE', 'UID COPY']) {
    for (const from of ['INBOX', 'Trash']) assert.deepEqual(await file(command, from, 'Junk'), ['spam']);
    for (const to of ['INBOX', 'Archive/2026']) assert.deepEqual(await file(command, 'Junk', to), ['ham']);
    for (const to of ['Trash', 'Trash/old', 'Deleted Items', 'Junk', 'Junk/old', 'Spam'])
      assert.deepEqual(await file(command, 'Junk', to), [], to);
    assert.deepEqual(await file(command, 'INBOX', 'Trash'), []);
  }
});
