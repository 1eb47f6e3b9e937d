import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

const highestIn = (response: string) => /^\* OK \[HIGHESTMODSEQ (\d+)\]/m.exec(response)?.[1];

test('condstore: first used in an open folder: that command brings HIGHESTMODSEQ, and no later one', async () => {
  const world = await makeWorld();
  await new Client(world).say(`a APPEND INBOX ${literal('x')}`);
  for (const command of [
    'FETCH 1 MODSEQ',
    'UID FETCH 1:* FLAGS (CHANGEDSINCE 1)',
    'SEARCH MODSEQ 1',
    'STORE 1 (UNCHANGEDSINCE 0) +FLAGS (\\Seen)',
    'STATUS INBOX (HIGHESTMODSEQ)',
    'LIST "" INBOX RETURN (STATUS (HIGHESTMODSEQ))',
    'ENABLE CONDSTORE',
    'ENABLE QRESYNC',
  ]) {
    const client = new Client(world);
    const highest = highestIn(await client.say('a SELECT INBOX')) ?? assert.fail('SELECT tells it');
    assert.equal(highestIn(await client.say(`a ${command}`)), highest, command);
    assert.equal(highestIn(await client.say(`a ${command}`)), undefined, command);
  }
});

test('condstore: first used while a removal is untold: catching up from its HIGHESTMODSEQ brings the removal', async () => {
  const world = await makeWorld();
  const [client, other] = [new Client(world), new Client(world)];
  const opened = await client.say(`a APPEND INBOX ${literal('x')} ${literal('y')}`, 'a SELECT INBOX');
  await other.say('a SELECT INBOX', 'a STORE 2 +FLAGS (\\Deleted)', 'a EXPUNGE');
  const known = `${/UIDVALIDITY (\d+)/.exec(opened)?.[1]} ${highestIn(await client.say('a FETCH 1 MODSEQ'))}`;
  const again = await new Client(world).say('a ENABLE QRESYNC', `a SELECT INBOX (QRESYNC (${known}))`);
  assert.match(again, /VANISHED \(EARLIER\) 2\n/);
});

test('condstore: flags change by STORE, or by reading: told with UID and MODSEQ', async () => {
  const client = new Client(await makeWorld());
  await client.say(`a APPEND INBOX ${literal('x')}`, 'a SELECT INBOX (CONDSTORE)');
  for (const command of ['FETCH 1 BODY[]', 'STORE 1 +FLAGS (\\Flagged)'])
    assert.match(await client.say(`a ${command}`), /UID 1 FLAGS \(.*\) MODSEQ \(\d+\)\)\n/);
});
