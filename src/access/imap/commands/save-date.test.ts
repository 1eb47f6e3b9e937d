/** SAVEDATE (RFC 8514). */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DAY_MS } from '../../../base/units.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

test('SAVEDATE: appended with an old date, copied and moved on later days: each has the day on which it came, and is found by it', async () => {
  const world = await makeWorld();
  const say = (...lines: string[]) => new Client(world).say(...lines);
  const old = `"01-Feb-2001 00:00:00 +0000" ${literal('x')}`;
  await say(`a APPEND INBOX ${old} ${old}`, `b APPEND Trash ${literal('y')}`);
  for (const line of ['COPY 1 Trash', 'MOVE 2 Trash']) {
    world.clock.advance(DAY_MS);
    await say('a SELECT INBOX', `b ${line}`);
  }
  const daysIn = async (name: string) =>
    (await say(`a EXAMINE ${name}`, 'b FETCH 1:* SAVEDATE'))
      .match(/(?<=SAVEDATE ")..(?=-Jan-2026 03:04:05)/g)
      ?.map(Number);
  assert.deepEqual([await daysIn('INBOX'), await daysIn('Trash')], [[2], [2, 3, 4]]);
  const keys = [
    'SAVEDBEFORE 3-Jan-2026',
    'SAVEDON 3-Jan-2026',
    'SAVEDSINCE 3-Jan-2026',
    'SAVEDATESUPPORTED',
    'SINCE 1-Jan-2026',
  ];
  const found = await say('a EXAMINE Trash', ...keys.map((key) => `b SEARCH ${key}`));
  assert.deepEqual(found.match(/(?<=\* SEARCH ).*/g), ['1', '2', '2 3', '1 2 3', '1']);
});
