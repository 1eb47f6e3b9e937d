/** SEARCHRES (RFC 5182) and WITHIN (RFC 5032). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sessionLimits } from '../../limits.ts';
import type { ReportedResumeState } from '../resume-state.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

const connectionId = Buffer.alloc(16, 5);

/** Every second one is flagged. */
async function withMessages(count: number) {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const connect = (): Client => new Client(world, { connectionId, onRest: (state) => told.push(state) });
  const client = connect();
  const messages = Array.from({ length: count }, (_, at) => `(${at % 2 === 1 ? '\\Flagged' : ''}) ${literal('x')}`);
  for (let at = 0; at < count; at += 500) await client.say(`a APPEND INBOX ${messages.slice(at, at + 500).join(' ')}`);
  await client.say('b SELECT INBOX');
  return { world, client, told, connect };
}

const savedIn = async (client: Client): Promise<string | undefined> =>
  /^\* SEARCH ?(.*)/m.exec(await client.say('s UID SEARCH $'))?.[1];

test('SEARCHRES: a saved result: names the same messages in every command, by number or by UID', async () => {
  const { client } = await withMessages(6);
  await client.say('c STORE 1 +FLAGS (\\Deleted)', 'c EXPUNGE');
  assert.equal(await client.say('d SEARCH RETURN (SAVE) FLAGGED'), 'd OK SEARCH completed\n');
  assert.match(
    await client.say('e FETCH $ UID'),
    /^\* 1 FETCH \(UID 2\)\n\* 3 FETCH \(UID 4\)\n\* 5 FETCH \(UID 6\)\ne OK/,
  );
  assert.match(await client.say('f UID COPY $ Trash'), /COPYUID \d+ 2,4,6 1:3/);
  assert.match(await client.say('g SEARCH OR UID $ 2'), /^\* SEARCH 1 2 3 5\n/);
  await client.say('h SEARCH RETURN (SAVE) $ 2:*');
  assert.equal(await savedIn(client), '4 6');
  await client.say('i STORE 1,3 +FLAGS (\\Deleted)', 'j UID EXPUNGE $');
  assert.match(await client.say('k UID SEARCH ALL'), /^\* SEARCH 2 3 5 6\n/);
  assert.equal(await client.say('l FETCH $ UID'), '* 4 FETCH (UID 6)\nl OK FETCH completed\n');
});

test('SEARCHRES: with other options: MIN and MAX alone save only their messages', async () => {
  const { client } = await withMessages(6);
  const wanted = { MIN: '2', MAX: '6', 'MAX MIN': '2 6', 'MIN COUNT': '2 4 6', 'ALL MAX': '2 4 6' };
  for (const [options, uids] of Object.entries(wanted)) {
    const response = await client.say(`c SEARCH RETURN (SAVE ${options}) FLAGGED`);
    assert.equal(response, await client.say(`c SEARCH RETURN (${options}) FLAGGED`));
    assert.equal(await savedIn(client), uids, options);
  }
});

test('SEARCHRES: other commands: SELECT and a refused SAVE empty it, and nothing else does', async () => {
  const { client } = await withMessages(2);
  const wanted = {
    'SEARCH UNFLAGGED': '2',
    'SEARCH RETURN (SAVE) NONSENSE': '2',
    'SEARCH CHARSET NONE ALL': '2',
    [`APPEND INBOX ${literal('x')}`]: '2',
    'SEARCH RETURN (SAVE) CHARSET NONE ALL': '',
    'SEARCH RETURN (SAVE MIN) DRAFT': '',
    'EXAMINE INBOX': '',
  };
  for (const [command, uids] of Object.entries(wanted)) {
    await client.say('c SEARCH RETURN (SAVE) FLAGGED', `d ${command}`);
    assert.equal(await savedIn(client), uids, command);
  }
  assert.equal(await client.say('e FETCH $ UID', 'f COPY $ Trash'), 'e OK FETCH completed\nf OK COPY completed\n');
});

test('SEARCHRES: a takeover: the next copy has the result, and gaps in the folder cost nothing', async () => {
  const { client, told, connect } = await withMessages(8);
  await client.say('c STORE 3,5 +FLAGS (\\Deleted)', 'c EXPUNGE', 'd SEARCH RETURN (SAVE) FLAGGED');
  const rest = told.at(-1);
  assert.equal(rest?.folder?.saved, '2:6,8');
  const next = connect();
  await next.session.resume(rest);
  assert.equal(await savedIn(next), '2 4 6 8');
});

test('SEARCHRES: a result that is too long to be told: is saved, and the session is not at rest with it', async () => {
  const { world, client, told } = await withMessages(2_000);
  told.length = 0;
  assert.match(await client.say('c SEARCH RETURN (SAVE) FLAGGED', 'd SEARCH RETURN (COUNT) $'), /COUNT 1000\n/);
  world.clock.advance(sessionLimits.restMs);
  assert.equal(told.length, 0);
  await client.say('e SEARCH RETURN (SAVE) ALL');
  assert.equal(told.at(-1)?.folder?.saved, '1:2000');
});

test('SEARCHRES: said again with commands behind it: they get the same result, or the client has to look', async () => {
  const stories = [
    [['c SEARCH RETURN (SAVE) FLAGGED', 'd COPY $ Trash'], /^d OK \[COPYUID \d+ 2,4 1:2\]/m],
    [['c SEARCH RETURN (SAVE) FLAGGED', 'd STORE $ -FLAGS (\\Flagged)', 'e COPY $ Trash'], /^\* BYE/],
    [['c SEARCH RETURN (SAVE) OLDER 1', 'd COPY $ Trash'], /^\* BYE/],
    [['c SEARCH RETURN (SAVE) OLDER 1'], /^c OK/],
  ] as const;
  for (const [lines, wanted] of stories) {
    const { client, told, connect } = await withMessages(4);
    const rest = told.at(-1);
    assert.ok(rest !== undefined);
    await client.say(...lines);
    const next = connect();
    await next.session.resume(rest, { repeatedBytes: lines.join('\r\n').length + 2, invited: 0 });
    assert.match(await next.say(...lines), wanted);
  }
});

test('SEARCHRES: CAPABILITY: announces it', async () => {
  assert.match(await new Client(await makeWorld()).say('a CAPABILITY'), / SEARCHRES WITHIN\b/);
});

test('WITHIN: messages a second apart: the one on the limit is both older and younger', async () => {
  const { world, client } = await withMessages(1);
  for (const afterMs of [1_400, 1_000]) {
    world.clock.advance(afterMs);
    await client.say(`c APPEND INBOX ${literal('x')}`);
  }
  world.clock.advance(9_900 - 400);
  assert.match(await client.say('d SEARCH OLDER 10'), /^\* SEARCH 1 2\n/);
  assert.match(await client.say('e SEARCH YOUNGER 10'), /^\* SEARCH 2 3\n/);
  assert.match(await client.say('f SEARCH YOUNGER 4294967295'), /^\* SEARCH 1 2 3\n/);
  assert.match(await client.say('g SEARCH OLDER 0'), /^g BAD/);
});
