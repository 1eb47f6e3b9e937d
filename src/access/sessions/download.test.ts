import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { present } from '../../base/assert.ts';
import { KIB } from '../../base/units.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { downloadLimits } from '../../mailbox/account/limits.ts';
import { PREFETCH } from '../../store/limits.ts';
import { denseText, halvingText, inLines } from '../../store/testing/filler-text.ts';
import { newDelivery } from '../../store/testing/store-world.ts';
import { Client, makeWorld } from '../imap/testing/imap-world.ts';
import { pop3Sessions } from '../pop3/pop3-session.ts';
import { DialogueClient } from '../testing/dialogue-client.ts';

const COUNT = 120;
const TEXT = inLines(halvingText(1, 300 * KIB));

/** Mostly compressed messages of one frame, and a few that are short, incompressible, or of several frames. */
function mailOf(number: number): Buffer {
  const special: Record<number, string> = {
    10: 'short\r\n',
    11: inLines(denseText(number, 20 * KIB)),
    12: TEXT,
    13: TEXT.slice(0, 78 * 1_700) + inLines(denseText(number, 130 * KIB)),
  };
  return Buffer.from(`Subject: ${number}\r\n\r\n${special[number] ?? TEXT.slice(78 * number, 78 * (number + 400))}`);
}

const MAILS = Array.from({ length: COUNT }, (_, index) => mailOf(index + 1));
const numbers = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);
const printed = (number: number, bytes = MAILS[number - 1]): string =>
  `* ${number} FETCH (BODY[] {${bytes?.length}}\r\n${String(bytes)})\r\n`.replaceAll('\r\n', '\n');
const fetched = (all: readonly number[], status = 'OK FETCH completed'): string =>
  `${all.map((number) => printed(number)).join('')}f ${status}\n`;

async function story() {
  const world = await makeWorld();
  const { store, packs } = world;
  const inbox = present(store.folderByName(world.mailboxId, 'INBOX'), 'There is an inbox');
  const rest = { flags: 0, keywords: [], internalDateMs: 0 };
  await store.append(
    inbox.id,
    MAILS.map((bytes) => ({ bytes, structure: parseMessage(bytes), ...rest })),
  );
  const seen = { foregroundReads: 0, decompressions: 0, damaged: [] as number[], gate: Promise.resolve() };
  const [read, decompress] = [packs.read.bind(packs), packs.background.decompress.bind(packs.background)];
  packs.read = (...range) => {
    seen.foregroundReads += 1;
    return read(...range);
  };
  packs.background.read = async (...range) => seen.gate.then(() => read(...range));
  packs.background.decompress = (...input) => {
    seen.decompressions += 1;
    return decompress(...input);
  };
  Object.assign(packs, { bodyDamaged: (bodyId: number) => seen.damaged.push(bodyId) });
  const open = async (send?: () => Promise<void>): Promise<Client> => {
    let isSelected = false;
    const client = new Client(world, { send: async () => (isSelected ? send?.() : undefined) });
    await client.say('s SELECT INBOX');
    isSelected = true;
    return client;
  };
  const bodyIdOf = (uid: number): number => store.message(inbox.id, uid)?.bodyId ?? 0;
  return { world, seen, open, bodyIdOf, heldBytes: () => store.stored.prefetch.heldBytes };
}

const chunks = (size: number): number[][] =>
  numbers(0, COUNT / size - 1).map((at) => numbers(at * size + 1, (at + 1) * size));

for (const [how, commands] of Object.entries({
  'one range': chunks(COUNT),
  'ascending chunks': chunks(20),
  'descending chunks': chunks(20).reverse(),
  'ascending single messages': chunks(1),
  'descending single messages': chunks(1).reverse(),
}))
  test(`download: ${how}: all but the first messages come from batches, which are freed afterwards`, async () => {
    const { world, seen, open, heldBytes } = await story();
    const client = await open();
    for (const wanted of commands)
      assert.ok((await client.say(`f FETCH ${wanted[0]}:${wanted.at(-1)} BODY.PEEK[]`)) === fetched(wanted));
    assert.ok(seen.foregroundReads <= downloadLimits.leastMessages + 2, `${seen.foregroundReads} reads`);
    assert.ok(seen.decompressions < COUNT / 4, `${seen.decompressions} calls`);
    assert.ok(heldBytes() > 0);
    world.clock.advance(downloadLimits.idleMs);
    assert.equal(heldBytes(), 0);
  });

test('download: POP3 retrieves delivered mail: heads and bodies come from batches', async () => {
  const { world, seen, heldBytes } = await story();
  for (const number of numbers(1, 40)) {
    const bytes = mailOf(200 + number);
    const delivery = newDelivery(number, ['jo@example.org']);
    await world.store.deliver({ ...delivery, bytes, structure: encodeStructure(parseMessage(bytes)) });
  }
  const client = await DialogueClient.login(world, pop3Sessions);
  for (const number of numbers(1, 40)) {
    const response = await client.say(`RETR ${COUNT + number}`);
    assert.match(response, /^\+OK \d+ octets\nReturn-Path:/);
    assert.ok(response.endsWith(`${String(mailOf(200 + number))}.\r\n`.replaceAll('\r\n', '\n')));
  }
  assert.ok(seen.foregroundReads <= 2 * downloadLimits.leastMessages, `${seen.foregroundReads} reads`);
  await client.say('QUIT');
  assert.equal(heldBytes(), 0);
});

test('download: scattered single messages, or adjacent ones at a reader’s pace: nothing is read ahead', async () => {
  const { world, seen, open } = await story();
  const client = await open();
  for (const number of [50, 20, 90, 30, 70, 40]) await client.say(`f FETCH ${number} BODY.PEEK[]`);
  for (const number of numbers(60, 66)) {
    world.clock.advance(downloadLimits.idleMs + 1);
    await client.say(`f FETCH ${number} BODY.PEEK[]`);
  }
  assert.equal(seen.decompressions, 0);
});

test('download: damaged bodies: they are reported for repair when they are reached, and the others are sent', async () => {
  const { world, seen, open, bodyIdOf } = await story();
  const damaged = [10, 12, 60];
  for (const uid of damaged) {
    const [place] = world.store.stored.contents(bodyIdOf(uid)).places;
    world.packs.damage(place?.pack ?? 0, (place?.position ?? 0) + (uid === 12 ? 100 * KIB : 30));
  }
  const intact = numbers(1, COUNT).filter((number) => !damaged.includes(number));
  const response = await (await open()).say('f FETCH 1:* BODY.PEEK[]');
  assert.ok(response === fetched(intact, 'NO [CORRUPTION] A message is damaged on this copy'));
  assert.deepEqual(seen.damaged, damaged.map(bodyIdOf));
});

test('download: background reads fail, or find a pack removed: the messages are read again, and are not damaged', async () => {
  const { world, seen, open } = await story();
  let calls = 0;
  world.packs.background.read = async () => (calls++ % 2 === 0 ? Buffer.alloc(0) : Promise.reject(new Error('EIO')));
  assert.ok((await (await open()).say('f FETCH 1:* BODY.PEEK[]')) === fetched(numbers(1, COUNT)));
  assert.ok(calls > 2);
  assert.deepEqual(seen.damaged, []);
});

test('download: messages are expunged while their batch loads: they are not sent', async () => {
  const { seen, open } = await story();
  const [client, other, gate] = [await open(), await open(), Promise.withResolvers<void>()];
  seen.gate = gate.promise;
  const response = client.say('f FETCH 1:20 BODY.PEEK[]');
  await nextTurn();
  await other.say('a STORE 4:6 +FLAGS.SILENT \\Deleted', 'b EXPUNGE');
  gate.resolve();
  const left = [...numbers(1, 3), ...numbers(7, 20)];
  assert.ok((await response) === fetched(left, 'OK [EXPUNGEISSUED] Some messages no longer exist'));
});

for (const end of ['the client disconnects', 'the copy is dismounted'])
  test(`download: ${end} while a batch loads: the session ends, and its memory is freed`, async () => {
    const { world, seen, open, heldBytes } = await story();
    const [client, gate] = [await open(), Promise.withResolvers<void>()];
    seen.gate = gate.promise;
    const response = client.say('f FETCH 1:* BODY.PEEK[]');
    await nextTurn();
    assert.ok(heldBytes() > 0);
    if (end === 'the client disconnects') client.session.disconnected();
    else world.store.stop('it is dismounted');
    gate.resolve();
    assert.equal(await response, '');
    await nextTurn();
    assert.deepEqual([client.isClosed, heldBytes()], [true, 0]);
  });

test('download: many clients stall: reading stops at the limits, others are served, and all finish later', async () => {
  const { world, open, heldBytes } = await story();
  const gate = Promise.withResolvers<void>();
  const responses: Promise<string>[] = [];
  while (heldBytes() < PREFETCH.copyBytes - downloadLimits.windowBytes || responses.length % 8 > 0) {
    const before = heldBytes();
    let sends = 0;
    const client = await open(async () => (++sends > 8 ? gate.promise : undefined));
    responses.push(client.say('f FETCH 1:* BODY.PEEK[]'));
    await nextTurn();
    assert.ok(heldBytes() - before < 2 * downloadLimits.windowBytes && responses.length < 40);
  }
  assert.ok(heldBytes() < PREFETCH.copyBytes + downloadLimits.windowBytes);
  const all = fetched(numbers(1, COUNT));
  assert.ok((await (await open()).say('f FETCH 1:* BODY.PEEK[]')) === all);
  world.clock.advance(downloadLimits.idleMs);
  assert.equal(heldBytes(), 0);
  gate.resolve();
  for (const response of responses) assert.ok((await response) === all);
});
