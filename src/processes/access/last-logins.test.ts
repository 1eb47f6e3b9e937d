import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { RECENT_LOGINS } from '../../admin/recipients/sign-in/login-methods.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { LastLogins } from './last-logins.ts';

const ANNA = 'anna@example.test';

test("last logins: a telephone that polls pushes nothing out, all survive a restart, and an earlier holder's are hidden", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-logins-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const options = { path: join(folder, 'logins.json'), clock: new ManualClock(), logger: silentLogger };
  const logins = new LastLogins(options);
  const note = async (from: string, guid = 'a'): Promise<void> => {
    await options.clock.advance(1);
    logins.note(ANNA, from, { guid, protocol: 'IMAP' });
  };
  const places = (of: LastLogins) => of.recent({ guid: 'a', addresses: [ANNA] }).map(({ from }) => from);
  await note('earlier holder', 'b');
  await note('office');
  for (let poll = 0; poll < 2 * RECENT_LOGINS; poll++) await note('phone');
  await logins.save();
  const again = new LastLogins(options);
  assert.deepEqual([places(again), again.of([ANNA])[0]?.from], [['phone', 'office'], 'phone']);
  await note('phone', 'newcomer');
  assert.deepEqual(places(logins), ['phone', 'office'], 'a newcomer at her address and her desk displaces nothing');
  const guids = logins.of(['a', 'newcomer', ANNA, 'unknown']).map((login) => login?.guid);
  assert.deepEqual(guids, ['a', 'newcomer', 'newcomer', undefined]);
  for (let place = 0; place < 2 * RECENT_LOGINS; place++) await note(`place ${place}`);
  assert.equal(places(logins).length, RECENT_LOGINS);
});

test('last logins: the host runs fewer processes: the first takes over the files of the others', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-logins-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const clock = new ManualClock();
  const open = (name: string, ...others: string[]) =>
    new LastLogins({
      path: join(folder, name),
      inherited: others.map((each) => join(folder, each)),
      clock,
      logger: silentLogger,
    });
  for (const name of ['second', 'first']) {
    await clock.advance(1);
    const logins = open(name);
    logins.note(ANNA, name, { guid: 'a' });
    await logins.save();
  }
  const alone = open('first', 'second');
  alone.note('ben@example.test', 'office');
  await alone.save();
  const places = open('first')
    .recent({ guid: 'a', addresses: [ANNA] })
    .map(({ from }) => from);
  assert.deepEqual([places, readdirSync(folder)], [['first', 'second'], ['first']]);
});
