import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { RecentRegistry } from './recent.ts';
import { Client, type ImapWorld, literal, makeWorld } from './testing/imap-world.ts';

async function arrive(world: ImapWorld, flags = ''): Promise<void> {
  await new Client(world).say(`x APPEND INBOX ${flags}${literal('Subject: x\r\n\r\n')}`);
}

/** What another copy knows that begins to lead. */
async function takenOver(world: ImapWorld): Promise<ImapWorld> {
  world.clock.advance(1_000);
  await new Client(world).settle();
  return { ...world, recent: new RecentRegistry({ store: world.store, clock: world.clock, logger: silentLogger }) };
}

async function recent(world: ImapWorld, command = 'SELECT'): Promise<string | undefined> {
  const response = await new Client(world).say(`a ${command} INBOX${command === 'STATUS' ? ' (RECENT)' : ''}`);
  return /\* (\d+) RECENT|RECENT (\d+)/.exec(response)?.slice(1).join('');
}

test('recent: mail for a mailbox that nobody has opened: new for the first session, and for no other', async () => {
  const world = await makeWorld();
  await arrive(world);
  await arrive(world);
  assert.deepEqual([await recent(world, 'STATUS'), await recent(world, 'EXAMINE')], ['2', '2']);
  assert.deepEqual([await recent(world), await recent(world), await recent(world, 'STATUS')], ['2', '0', '0']);
});

test('recent: told while a session is open: its alone, whatever it is asked', async () => {
  const world = await makeWorld();
  await arrive(world);
  const [one, two] = [new Client(world), new Client(world)];
  await one.say('a SELECT INBOX');
  await arrive(world);
  assert.match(await two.say('a EXAMINE INBOX'), /\* 2 EXISTS\n\* 1 RECENT\n/);
  assert.match(await one.say('b NOOP'), /\* 2 EXISTS\n\* 2 RECENT\n/);
  assert.equal(await recent(world), '0');
  assert.match(
    await one.say('c FETCH 1:* FLAGS', 'd SEARCH NEW'),
    /\* 1 FETCH \(FLAGS \(\\Recent\)\)\n\* 2 FETCH \(FLAGS \(\\Recent\)\)\n[\s\S]*SEARCH 1 2\n/,
  );
});

test('recent: a takeover between two sessions: the second gets what came since, and nothing twice', async () => {
  let world: ImapWorld = await makeWorld();
  await arrive(world);
  assert.equal(await recent(world), '1');
  world = await takenOver(world);
  await arrive(world);
  assert.equal(await recent(world, 'STATUS'), '1');
  world = await takenOver(world);
  assert.deepEqual([await recent(world), await recent(world)], ['1', '0']);
  assert.equal(await recent(await takenOver(world)), '0');
});

test('recent: mail from before this was noted: counts as told, and what came since is new', async () => {
  const world = await makeWorld();
  for (let count = 0; count < 5; count++) await arrive(world);
  await world.store.recentMarks.begin();
  assert.equal(await recent(world, 'STATUS'), '0');
  await arrive(world, '(\\Seen) ');
  await arrive(world);
  const later = await takenOver(world);
  await later.store.recentMarks.begin();
  assert.deepEqual([await recent(later, 'STATUS'), await recent(later), await recent(later)], ['2', '2', '0']);
});

test('recent: much mail while a client idles: is noted in few records, which no client sees', async () => {
  const world = await makeWorld();
  const client = new Client(world);
  await client.say('a SELECT INBOX', 'b IDLE');
  for (let count = 0; count < 20; count++) {
    await arrive(world);
    await client.settle();
  }
  const before = world.journal.records.length;
  await takenOver(world);
  assert.equal(world.journal.records.length, before + 1);
  await client.say('DONE', 'c SETMETADATA INBOX (/shared/x "1")');
  assert.match(
    await client.say('d GETMETADATA (DEPTH infinity) INBOX /shared/x'),
    /^\* METADATA INBOX \(\/shared\/x "1"\)\n/,
  );
});
