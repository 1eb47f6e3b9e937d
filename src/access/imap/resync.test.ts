/** CONDSTORE and QRESYNC (RFC 7162): what a client that comes back hears, and whether it then knows what is there. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { Client, type ImapWorld, literal, makeWorld } from './testing/imap-world.ts';

async function worldWith(count: number): Promise<ImapWorld> {
  const world = await makeWorld();
  const client = new Client(world);
  const mails = Array.from({ length: count }, (_, index) => literal(`Subject: m${index + 1}\r\n\r\nbody\r\n`));
  if (count > 0) await client.say(`a APPEND INBOX ${mails.join(' ')}`);
  await client.say('b SELECT INBOX', 'c CLOSE');
  return world;
}

function highest(response: string): number {
  return Number(/HIGHESTMODSEQ (\d+)/.exec(response)?.[1]);
}

async function selected(world: ImapWorld, enable = 'CONDSTORE'): Promise<{ client: Client; modseq: number }> {
  const client = new Client(world);
  await client.say(`e ENABLE ${enable}`);
  return { client, modseq: highest(await client.say('s SELECT INBOX')) };
}

test('condstore: who never asks for it: hears no MODSEQ but that of SELECT', async () => {
  const client = new Client(await worldWith(2));
  assert.ok(highest(await client.say('a SELECT INBOX')) > 0);
  assert.equal(await client.say('b STORE 1 +FLAGS (\\Seen)'), '* 1 FETCH (FLAGS (\\Seen))\nb OK STORE completed\n');
  assert.equal(await client.say('c STORE 1 +FLAGS.SILENT (\\Flagged)'), 'c OK STORE completed\n');
});

test('condstore: CHANGEDSINCE, MODSEQ in FETCH, SEARCH and STATUS: only what changed, with its MODSEQ', async () => {
  const world = await worldWith(3);
  const { client, modseq } = await selected(world);
  assert.match(
    await client.say('a STORE 2 +FLAGS (\\Flagged)'),
    /^\* 2 FETCH \(UID 2 FLAGS \(\\Flagged\) MODSEQ \(\d+\)\)\n/,
  );
  const changed = await client.say(`b FETCH 1:* (FLAGS) (CHANGEDSINCE ${modseq})`);
  assert.match(changed, /^\* 2 FETCH \(FLAGS \(\\Flagged\) MODSEQ \(\d+\)\)\nb OK/);
  const now = Number(/MODSEQ \((\d+)\)/.exec(changed)?.[1]);
  assert.equal(await client.say(`c SEARCH MODSEQ ${now}`), `* SEARCH 2 (MODSEQ ${now})\nc OK SEARCH completed\n`);
  assert.equal(
    await client.say(`c UID SEARCH RETURN (COUNT) MODSEQ "/flags/\\\\flagged" all ${now}`),
    `* ESEARCH (TAG "c") UID COUNT 1 MODSEQ ${now}\nc OK UID SEARCH completed\n`,
  );
  assert.match(await client.say('d STATUS INBOX (HIGHESTMODSEQ)'), new RegExp(`HIGHESTMODSEQ ${now}\\)`));
  assert.equal(await client.say(`e FETCH 1:* (FLAGS) (CHANGEDSINCE ${now})`), 'e OK FETCH completed\n');
});

test('condstore: STORE UNCHANGEDSINCE: what somebody else changed stays, and is named', async () => {
  const world = await worldWith(3);
  const { client, modseq } = await selected(world);
  const { client: other } = await selected(world);
  await other.say('a STORE 2 +FLAGS (\\Seen)');
  const response = await client.say(`a UID STORE 1:3 (UNCHANGEDSINCE ${modseq}) +FLAGS.SILENT (\\Deleted)`);
  assert.match(response, /^\* 1 FETCH \(UID 1 MODSEQ \(\d+\)\)\n\* 3 FETCH \(UID 3 MODSEQ \(\d+\)\)\n/);
  assert.match(response, /\* 2 FETCH \(UID 2 FLAGS \(\\Seen\) MODSEQ \(\d+\)\)\na OK \[MODIFIED 2\]/);
});

test('qresync: an expunge is told by UIDs, with the MODSEQ up to which the client knows all', async () => {
  const { client, modseq } = await selected(await worldWith(5), 'QRESYNC');
  await client.say('a STORE 2:4 +FLAGS.SILENT (\\Deleted)');
  const response = await client.say('b EXPUNGE');
  assert.match(response, /^\* VANISHED 2:4\nb OK \[HIGHESTMODSEQ \d+\]/);
  assert.ok(highest(response) > modseq);
  assert.match(
    await client.say(`c UID FETCH 1:* (FLAGS) (CHANGEDSINCE ${modseq} VANISHED)`),
    /^\* VANISHED \(EARLIER\) 2:4\nc/,
  );
});

test('qresync: what is wrong: refused with BAD, and the client goes on', async () => {
  const { client } = await selected(await worldWith(1));
  for (const wrong of [
    'SELECT INBOX (QRESYNC (1 1))',
    'SELECT INBOX (QRESYNC 1 1)',
    'SELECT INBOX (OTHER)',
    'UID FETCH 1:* (FLAGS) (CHANGEDSINCE 1 VANISHED)',
    'FETCH 1 (FLAGS) (VANISHED)',
    'STORE 1 (CHANGEDSINCE 1) FLAGS ()',
    'FETCH 1 (FLAGS) (CHANGEDSINCE x)',
    'ENABLE',
  ])
    assert.match(await client.say(`a ${wrong}`), /a BAD/, wrong);
  assert.match(await client.say('a SELECT INBOX (CONDSTORE)'), /a OK/);
});

/** What a mail program keeps of a folder between two connections. */
class OfflineClient {
  readonly flags = new Map<number, string>();
  #uidValidity = 0;
  #modseq = 0;

  async catchUp(world: ImapWorld): Promise<void> {
    const client = new Client(world);
    await client.say('a ENABLE QRESYNC');
    const known = this.#modseq === 0 ? '' : ` (QRESYNC (${this.#uidValidity} ${this.#modseq}))`;
    let response = await client.say(`b SELECT INBOX${known}`);
    this.#uidValidity = Number(/UIDVALIDITY (\d+)/.exec(response)?.[1]);
    this.#modseq = highest(response);
    if (known === '') response += await client.say('c UID FETCH 1:* (FLAGS)');
    for (const [, uids = ''] of response.matchAll(/VANISHED \(EARLIER\) (\S+)/g)) {
      const gone = UidSet.parse(uids);
      for (const uid of this.flags.keys()) if (gone?.has(uid) === true) this.flags.delete(uid);
    }
    for (const [, uid, flags = ''] of response.matchAll(/FETCH \(UID (\d+) FLAGS \(([^)]*)\)/g))
      this.flags.set(Number(uid), flags.replace('\\Recent', '').trim());
    await client.say('d LOGOUT');
  }
}

test('qresync: a client that catches up after whatever happened: knows what a new one sees', async () => {
  const random = new SeededRandom(7162);
  const world = await worldWith(20);
  const old = new OfflineClient();
  const actions = [
    () => `APPEND INBOX ${literal('Subject: new\r\n\r\nx\r\n')} ${literal('two')}`,
    () =>
      `STORE ${1 + random.below(5)}:${6 + random.below(5)} +FLAGS.SILENT (${['\\Seen', '\\Flagged', 'kw'][random.below(3)]})`,
    () => `STORE ${1 + random.below(3)} +FLAGS.SILENT (\\Deleted)`,
    () => 'EXPUNGE',
    () => `MOVE ${1 + random.below(3)} Trash`,
  ];
  for (let round = 0; round < 60; round++) {
    if (random.below(3) > 0) await old.catchUp(world);
    const client = new Client(world);
    await client.say('a SELECT INBOX');
    for (let step = random.below(6); step > 0; step--)
      await client.say(`b ${actions[random.below(actions.length)]?.()}`);
    await client.say('c LOGOUT');
  }
  await old.catchUp(world);
  const fresh = new OfflineClient();
  await fresh.catchUp(world);
  assert.ok(fresh.flags.size > 0);
  assert.deepEqual(
    [...old.flags].sort(([a], [b]) => a - b),
    [...fresh.flags],
  );
});
