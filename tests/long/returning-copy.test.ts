/**
 * The passive host is killed and comes back, after a few log files and after more than are kept for nobody's sake,
 * while people and programs go on. It catches up from the log each time; in the end it serves alone with everything.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { denseText, inLines } from '../../src/store/testing/filler-text.ts';
import { Demo, otherNode } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { signIn } from '../support/numbered-mail.ts';

/** Each fills a log file. */
const LARGE_MESSAGE = Buffer.from(`Subject: large\r\n\r\n${inLines(denseText(1, 76 * 12_500))}`);
const MISSED_FILES = [3, 75, 20];

test('a host comes back three times after up to 75 log files, under load: it catches up by itself and is never reseeded', async (t) => {
  const demo = await Demo.start({ users: 4 });
  t.after(() => demo.stop());
  const active = await demo.waitUntilHealthy();
  const passive = otherNode(active);
  const load = new Load(demo, 1);
  t.after(() => load.end());
  load.start('constant');
  const client = await signIn(demo);
  t.after(() => client.close());
  await client.ok('CREATE Large');
  for (const files of MISSED_FILES) {
    await demo.kill(passive);
    for (let file = 0; file < files; file++) await client.ok('APPEND Large', LARGE_MESSAGE);
    await demo.startHost(passive);
    assert.equal(await demo.waitUntilHealthy(), active, 'the active host served all the time');
  }
  await client.ok('DELETE Large');
  assert.doesNotMatch(demo.hostLog(passive), /reseeded/);

  await demo.kill(active);
  assert.equal(await demo.waitForActive(), passive, 'the copy that was away takes over');
  await load.assertNothingLost();
});
