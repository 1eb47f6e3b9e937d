/** A session goes on in another process: its client, which counts messages by what it was told, must not notice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../base/random.ts';
import { sessionLimits } from '../limits.ts';
import type { ImapResumeState, ReportedResumeState } from './resume-state.ts';
import { Client, type ImapWorld, literal, makeWorld } from './testing/imap-world.ts';

/** Counts as a mail program does. */
class CountingClient {
  readonly #world: ImapWorld;
  #client: Client;
  #atRest: ImapResumeState | undefined;
  count = 0;

  constructor(world: ImapWorld) {
    this.#world = world;
    this.#client = this.#connect();
  }

  #connect(): Client {
    return new Client(this.#world, {
      onRest: (state) => {
        this.#atRest = state;
      },
    });
  }

  async say(line: string): Promise<string> {
    return this.#hear(await this.#client.say(line));
  }

  /** False: it was told to come again. */
  async takeover(meanwhile?: () => Promise<unknown>): Promise<boolean> {
    this.#world.clock.advance(sessionLimits.restMs);
    assert.ok(this.#atRest !== undefined, 'it is at rest');
    this.#hear(this.#client.heard());
    this.#client.session.disconnected();
    await meanwhile?.();
    this.#client = this.#connect();
    await this.#client.session.resume(this.#atRest);
    this.#atRest = undefined;
    this.#hear(this.#client.heard());
    return !this.#client.isClosed;
  }

  #hear(response: string): string {
    for (const [, number, what] of response.matchAll(/^\* (\d+) (EXISTS|EXPUNGE)$/gm))
      this.count = what === 'EXISTS' ? Number(number) : this.count - 1;
    return response;
  }
}

test('session at rest: whatever others did meanwhile: the numbers are right, or the client is told to come again', async () => {
  const random = new SeededRandom(2177);
  const world = await makeWorld();
  const other = new Client(world);
  await other.say(`a APPEND INBOX ${Array.from({ length: 30 }, () => literal('x')).join(' ')}`, 'b SELECT INBOX');
  const change = async (): Promise<void> => {
    const kind = random.below(4);
    if (kind < 2) await other.say(`c APPEND INBOX ${literal('new')} ${literal('new')}`);
    else if (kind === 2) await other.say(`d STORE ${1 + random.below(9)} +FLAGS (\\Flagged)`);
    else await other.say(`e STORE ${1 + random.below(9)}:${1 + random.below(9)} +FLAGS (\\Deleted)`, 'f EXPUNGE');
  };
  let resumed = 0;
  let client: CountingClient | undefined;
  for (let round = 0; round < 80; round++) {
    if (client === undefined) {
      client = new CountingClient(world);
      await client.say('a SELECT INBOX');
    }
    if (random.below(2) === 0) await change();
    // Expunges are not told to it: they wait over the takeover.
    const said = ['b FETCH 1 (UID)', 'b FETCH 1 (UID)', 'b NOOP', undefined][random.below(4)];
    if (said !== undefined) await client.say(said);
    if (random.below(3) === 0) await change();
    if (!(await client.takeover())) {
      client = undefined;
      continue;
    }
    resumed++;
    await client.say('c NOOP');
    const uids = world.store.uids(world.store.folderByName(world.mailboxId, 'INBOX')?.id ?? 0);
    assert.equal(client.count, uids.length, `round ${round}`);
    const response = await client.say('d FETCH 1:* (UID)');
    assert.deepEqual(
      [...response.matchAll(/FETCH \(UID (\d+)\)/g)].map(([, uid]) => Number(uid)),
      [...uids],
      `round ${round}`,
    );
  }
  assert.ok(resumed > 50, `${resumed} of 80 went on`);
});

test('session at rest: two takeovers, and nothing is said between them: what changed before is still told', async () => {
  const world = await makeWorld();
  const other = new Client(world);
  await other.say(`a APPEND INBOX ${literal('x')}`, 'b SELECT INBOX');
  const told: ReportedResumeState[] = [];
  const connect = (): Client => new Client(world, { onRest: (state) => told.push(state) });
  let client = connect();
  await client.say('a SELECT INBOX');
  await other.say('c STORE 1 +FLAGS (\\Flagged)');
  for (let takeover = 0; takeover < 2; takeover++) {
    client.session.disconnected();
    client = connect();
    await client.session.resume(told.at(-1) as ReportedResumeState);
  }
  assert.match(await client.say('b NOOP'), /^\* 1 FETCH .*\\Flagged/);
});

test('session at rest: in IDLE: it hears at once what came meanwhile, and DONE ends it', async () => {
  const world = await makeWorld();
  const client = new CountingClient(world);
  await client.say('a SELECT INBOX');
  await client.say('b IDLE');
  const other = new Client(world);
  assert.ok(await client.takeover(() => other.say(`a APPEND INBOX ${literal('x')}`)));
  assert.equal(client.count, 1);
  assert.match(await client.say('DONE'), /^b OK IDLE completed/);
});

/**
 * A client says `line`, and its copy dies when it has heard `heard` bytes of it, before it answers. `answers`: what the
 * next copy says, and what the first one would have said.
 */
async function sayAgain(
  line: string,
  { heard = Number.MAX_SAFE_INTEGER, meanwhile = [] as readonly string[] } = {},
): Promise<{ answers: readonly [string, string]; world: ImapWorld }> {
  const world = await makeWorld();
  let atRest: ImapResumeState | undefined;
  const connectionId = Buffer.alloc(16, 3);
  const onRest = (state: ImapResumeState): void => {
    atRest = state;
  };
  const first = new Client(world, { connectionId, onRest });
  await first.say(`a APPEND INBOX (\\Deleted) ${literal('x')} ${literal('y')}`, 'b SELECT INBOX');
  const known = atRest;
  assert(known !== undefined, 'it is told at once');
  const bytes = Buffer.from(`${line}\r\n`);
  await first.session.feed(bytes.subarray(0, heard));
  const response = first.heard();
  first.session.disconnected();
  if (meanwhile.length > 0) await new Client(world).say(...meanwhile);
  const next = new Client(world, { connectionId, onRest });
  await next.session.resume(known, { repeatedBytes: Math.min(heard, bytes.length), invited: 0 });
  return { answers: [await next.say(line), response], world };
}

const countOf = async (world: ImapWorld, folder = 'INBOX'): Promise<string> =>
  /MESSAGES (\d+)/.exec(await new Client(world).say(`a STATUS ${folder} (MESSAGES)`))?.[1] ?? 'none';

/** What is recent is told once, whatever becomes of the answer. */
const withoutRecent = (response: string): string => response.replace(/ ?\\Recent|^\* \d+ RECENT\n/gm, '');

test('session at rest: a command was done and not answered: the next copy answers the same, and does it no second time', async () => {
  const stories = [
    ['c NOOP', '2'],
    ['c FETCH 1 (FLAGS)', '2'],
    [`c APPEND INBOX ${literal('z')} ${literal('z')}`, '4'],
    ['c COPY 1:2 INBOX', '4'],
    ['c COPY 1:2 Trash', '2'],
    ['c MOVE 2 Trash', '1'],
    ['c UID MOVE 1:2 Trash', '0'],
    ['c EXPUNGE', '1'],
    ['c UID EXPUNGE 1', '1'],
    ['c CREATE New/Folder', '2'],
    ['c DELETE Junk', '2'],
    ['c RENAME Junk Spam', '2'],
    ['c RENAME INBOX Old', '0'],
    ['c SUBSCRIBE Junk', '2'],
    ['c UNSUBSCRIBE Junk', '2'],
    ['c STORE 1:2 +FLAGS (\\Flagged)', '2'],
    ['c STORE 1:2 (UNCHANGEDSINCE 4294967400) FLAGS.SILENT (new)', '2'],
    ['c CLOSE', '1'],
  ] as const;
  for (const [line, count] of stories) {
    const { answers, world } = await sayAgain(line);
    assert.match(answers[0], /^c OK /m, line);
    assert.equal(withoutRecent(answers[0]), withoutRecent(answers[1]), line);
    assert.equal(await countOf(world), count, line);
  }
});

test('session at rest: many commands at once: the next copy goes on behind each answer that the client has', async () => {
  const world = await makeWorld();
  const connectionId = Buffer.alloc(16, 4);
  const told: { readonly rest: ReportedResumeState; readonly answers: string }[] = [];
  let answers = '';
  const first = new Client(world, {
    connectionId,
    send: async (bytes) => {
      answers += bytes.toString();
    },
    onRest: (rest) => told.push({ rest, answers }),
  });
  await first.say(`a APPEND INBOX ${literal('x')} ${literal('y')}`, 'b SELECT INBOX');
  const commands = ['c COPY 1 Trash', 'd STORE 1 +FLAGS (\\Flagged)', 'e UID MOVE 2 Trash', 'f CREATE New', 'g NOOP'];
  const said = Buffer.from(commands.map((line) => `${line}\r\n`).join(''));
  const before = told.length;
  const heardBefore = told.at(-1)?.rest.heardBytes ?? 0;
  await first.session.feed(said);
  first.session.disconnected();
  const tagged = (text: string): string[] => text.match(/^[c-g] .*$/gm)?.map((line) => line.trimEnd()) ?? [];
  const wanted = tagged(answers);
  assert.equal(wanted.length, commands.length);
  assert.equal(told.length - before, commands.length, 'behind each of them');
  for (const [index, { rest }] of told.slice(before - 1).entries()) {
    const again = said.subarray(rest.heardBytes - heardBefore);
    const next = new Client(world, { connectionId });
    await next.session.resume(rest, { repeatedBytes: again.length, invited: 0 });
    await next.session.feed(again);
    assert.deepEqual(tagged(next.heard()), wanted.slice(index), `behind ${index} answers`);
    next.session.disconnected();
  }
  assert.equal(await countOf(world, 'Trash'), '2');
});

test('session at rest: a command was done, and others have changed since what it needs: BYE, for NO would be wrong', async () => {
  const { answers } = await sayAgain('c MOVE 1 Junk', { meanwhile: ['a DELETE Junk'] });
  assert.match(answers[0], /^\* BYE The outcome of this MOVE /m);
  const deleted = await sayAgain('c DELETE Junk', { meanwhile: ['a CREATE Junk', `b APPEND Junk ${literal('x')}`] });
  assert.match(deleted.answers[0], /^c OK /m);
  assert.equal(await countOf(deleted.world, 'Junk'), '1', 'another Junk stays');
});

test('session at rest: a removal, and the command behind it was done too: what that one left is not removed', async () => {
  const stories = [
    ['c DELETE Old\r\nd RENAME INBOX Old', 'Old', '2'],
    ['c EXPUNGE\r\nd UID STORE 2 +FLAGS (\\Deleted)', 'INBOX', '1'],
  ] as const;
  for (const [lines, folder, count] of stories) {
    const { answers, world } = await sayAgain(lines);
    assert.equal(await countOf(world, folder), count, lines);
    assert.match(answers[0], /^\* BYE The outcome /m, lines);
  }
  for (const lines of ['c STORE 2 +FLAGS (\\Deleted)\r\nd EXPUNGE\r\ne NOOP', 'c DELETE Junk\r\ne NOOP'])
    assert.match((await sayAgain(lines)).answers[0], /^e OK /m, lines);
});

test('session at rest: a test and set, and somebody else was faster: the next copy says so', async () => {
  const line = 'c STORE 1 (UNCHANGEDSINCE 1) +FLAGS (mine)';
  assert.match((await sayAgain(line)).answers[0], /^c OK \[MODIFIED 1\]/m);
});

test('session at rest: a literal was asked for: the next copy does not ask again, unless nobody has', async () => {
  const message = 'Subject: x\r\n\r\nx';
  const line = `c APPEND INBOX {${message.length}}\r\n`;
  for (const isAsked of [true, false]) {
    const world = await makeWorld();
    const connectionId = Buffer.alloc(16, 3);
    let told: ReportedResumeState | undefined;
    const onRest = (state: ReportedResumeState): void => {
      told = state;
    };
    const first = new Client(world, { connectionId, onRest });
    await first.say('a SELECT INBOX');
    if (isAsked) await first.session.feed(Buffer.from(line));
    first.session.disconnected();
    assert(told !== undefined);
    assert.equal(told.invited, isAsked ? 1 : undefined);
    const next = new Client(world, { connectionId, onRest });
    await next.session.resume(told, { repeatedBytes: line.length, invited: told.invited ?? 0 });
    await next.session.feed(Buffer.from(line));
    assert.equal(next.heard(), isAsked ? '' : '+ Go on\n');
    assert.equal(told.invited, 1, 'a third copy would know it too');
    assert.match(await next.say(message), /^c OK \[APPENDUID \d+ 1\]/m);
  }
});

test('session at rest: with QRESYNC: what another copy has removed is told with a MODSEQ, too', async () => {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const first = new Client(world, { onRest: (state) => told.push(state) });
  await first.say(`a APPEND INBOX (\\Deleted) ${literal('x')}`, 'b ENABLE QRESYNC', 'c SELECT INBOX');
  const known = told.at(-1);
  const response = await first.say('d EXPUNGE');
  first.session.disconnected();
  assert(known !== undefined);
  const next = new Client(world);
  await next.session.resume(known, { repeatedBytes: 100, invited: 0 });
  assert.match(response, /^\* VANISHED 1\nd OK \[HIGHESTMODSEQ \d+\]/);
  assert.equal(await next.say('d EXPUNGE'), response);
});

test('session at rest: LOGOUT: nobody is told to go on, so the connection ends', async () => {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const client = new Client(world, { onRest: (state) => told.push(state) });
  await client.say('a NOOP');
  const before = told.length;
  assert.match(await client.say('b LOGOUT'), /^b OK /m);
  assert.deepEqual([told.length, client.isClosed], [before, true]);
});

test('session at rest: only half of a command was said to the copy before: it is carried out', async () => {
  const { answers } = await sayAgain('c STORE 1 +FLAGS (\\Flagged)', { heard: 'c STORE 1'.length });
  assert.match(answers[0], /^c OK /m);
});
