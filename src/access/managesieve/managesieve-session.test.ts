import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { sampled } from '../../base/testing/sample.ts';
import { sieveLimits } from '../../mail/sieve/limits.ts';
import { SessionScheduler } from '../../mailbox/account/session-scheduler.ts';
import { TimeSlice } from '../../mailbox/account/time-slice.ts';
import { makeWorld } from '../imap/testing/imap-world.ts';
import { cutAt, DialogueClient } from '../testing/dialogue-client.ts';
import { manageSieveSessions } from './managesieve-session.ts';

const DONE = 'OK "Done"\n';
const literal = (text: string): string => `{${Buffer.byteLength(text)}+}\r\n${text}`;
const put = (name: string, text = 'keep;'): string => `PUTSCRIPT "${name}" ${literal(text)}`;
/** Each answer's status and code. */
const statuses = (heard: string): string[] => heard.match(/^(OK|NO|BYE)( \([^)]*\))?/gm) ?? [];

async function story() {
  const world = await makeWorld();
  const login = () => DialogueClient.login(world, manageSieveSessions);
  return { world, login, client: await login() };
}

test('managesieve: a whole visit: a script is stored, activated, renamed, read as it came, and deleted', async () => {
  const { client } = await story();
  const script = '\ufeff# Grüße\nkeep;\r\nstop;';
  assert.match(await client.say('CAPABILITY'), /\n"MAXREDIRECTS" "10"\n"OWNER" "jo@example.org"\n"VERSION" "1.0"\nOK /);
  const stored = await client.say('HAVESPACE "a" 100', put('a', script), 'putscript "b" "keep;"', 'SETACTIVE "a"');
  assert.equal(stored, DONE.repeat(4));
  assert.equal(
    await client.say('RENAMESCRIPT "a" "ü \\"1\\""', 'LISTSCRIPTS'),
    `${DONE}"b"\n"ü \\"1\\"" ACTIVE\n${DONE}`,
  );
  await client.feed(Buffer.from(`GETSCRIPT ${literal('ü "1"')}\r\n`));
  assert.equal(client.heardBytes().toString(), `{${Buffer.byteLength(script)}}\r\n${script}\r\nOK "Done"\r\n`);
  assert.equal(
    await client.say('SETACTIVE ""', 'DELETESCRIPT "ü \\"1\\""', 'LISTSCRIPTS'),
    `${DONE}${DONE}"b"\n${DONE}`,
  );
  assert.equal(await client.say('NOOP "x"', 'LOGOUT', 'DELETESCRIPT "b"'), 'OK (TAG "x") "Done"\nOK "Goodbye"\n');
  assert.deepEqual([client.isClosed, client.isAtRest], [true, false]);
});

test('managesieve: a wrong script: refused with its line, and the one of its name stays', async () => {
  const { client } = await story();
  await client.say(put('a'));
  assert.match(await client.say(put('a', 'keep;\r\nnonsense;')), /^NO "line 2: .*"\n$/);
  assert.match(await client.say(`CHECKSCRIPT ${literal('\n\nif {')}`), /^NO "line 3: .*"\n$/);
  assert.equal(await client.say(put('a', ''), 'CHECKSCRIPT "stop;"'), `NO "the script is empty"\n${DONE}`);
  await client.feed(Buffer.from('PUTSCRIPT "a" {9+}\r\nkeep;\n# \xfc\r\nPUTSCRIPT "\xfc" "keep;"\r\n', 'latin1'));
  assert.match(client.heard(), /^NO "line 2: the text is not UTF-8"\nNO ".*name is not UTF-8."\n$/);
  assert.equal(await client.say('LISTSCRIPTS', 'GETSCRIPT "a"'), `"a"\n${DONE}{5}\nkeep;\n${DONE}`);
});

test('managesieve: a long script is checked or stored: the session may yield after each of its commands', async (t) => {
  const { client } = await story();
  const script = `if true {${'keep;'.repeat(20)}}`;
  t.mock.method(TimeSlice.prototype, 'isOver', () => true);
  const turns = t.mock.method(SessionScheduler.prototype, 'next').mock;
  assert.equal(await client.say(`CHECKSCRIPT ${literal(script)}`, put('a', script)), DONE.repeat(2));
  assert.ok(turns.callCount() >= 40, `${turns.callCount()} turns`);
});

test('managesieve: what cannot be done: has its response code, and the session goes on', async () => {
  const { client } = await story();
  await client.say(put('a'), put('b'), 'SETACTIVE "a"');
  const ofSize = (bytes: number): string => 'keep;'.padEnd(bytes);
  const cases = [
    ['GETSCRIPT "c"', 'NO (NONEXISTENT)'],
    ['SETACTIVE "c"', 'NO (NONEXISTENT)'],
    ['DELETESCRIPT "c"', 'NO (NONEXISTENT)'],
    ['RENAMESCRIPT "c" "b"', 'NO (NONEXISTENT)'],
    ['RENAMESCRIPT "a" "b"', 'NO (ALREADYEXISTS)'],
    ['DELETESCRIPT "a"', 'NO (ACTIVE)'],
    [`HAVESPACE "c" ${sieveLimits.scriptBytes + 1}`, 'NO (QUOTA/MAXSIZE)'],
    [put('c', 'LOGOUT\r\n'.repeat(250_000)), 'NO (QUOTA/MAXSIZE)'],
    ...['c', 'd', 'e'].map((name) => [put(name, ofSize(sieveLimits.scriptBytes)), 'OK']),
    [put('f', ofSize(sieveLimits.scriptBytes)), 'NO (QUOTA)'],
    ...[put(''), 'HAVESPACE 1 "a"', 'STARTTLS', 'AUTHENTICATE "PLAIN"', 'LOGOUT now'].map((line) => [line, 'NO']),
  ];
  for (const [line = '', status] of cases)
    assert.deepEqual(statuses(await client.say(line)), [status], line.slice(0, 40));
  await client.say(...Array.from({ length: sieveLimits.scripts - 5 }, (_, index) => put(`${index}`)));
  assert.deepEqual(statuses(await client.say(put('z'), 'NOOP {99999999999+}')), ['NO (QUOTA/MAXSCRIPTS)', 'BYE']);
  assert.deepEqual(client.errors, []);
});

test('managesieve: a takeover: a change that was done is answered OK, and one in the middle of its script goes on', async () => {
  const { client } = await story();
  for (const line of [put('a'), put('b'), 'SETACTIVE "a"', 'RENAMESCRIPT "a" "c"', 'DELETESCRIPT "b"'])
    assert.equal(await client.takeover(line), DONE, line);
  assert.deepEqual(statuses(await client.takeover('RENAMESCRIPT "x" "y"')), ['NO (NONEXISTENT)']);
  assert.deepEqual(statuses(await client.say('DELETESCRIPT "b"')), ['NO (NONEXISTENT)']);
  assert.equal(await client.takeover('PUTSCRIPT "d" {12+}', 'keep;'), '');
  assert.equal(await client.say('stop;', 'LISTSCRIPTS'), `${DONE}"c" ACTIVE\n"d"\n${DONE}`);
});

test('managesieve: a takeover behind two changes that came together: the first does not undo the second', async () => {
  const { client, login } = await story();
  await client.say(put('a'), put('b', 'stop;'));
  assert.deepEqual(statuses(await client.takeover('DELETESCRIPT "a"', 'RENAMESCRIPT "b" "a"')), ['BYE (TRYLATER)']);
  assert.equal(await (await login()).say('GETSCRIPT "a"'), `{5}\nstop;\n${DONE}`);
});

test('managesieve: the copy is deposed: no answer, so that the front end asks the next one', async () => {
  const { world, client } = await story();
  world.journal.depose();
  assert.equal(await client.say(put('a')), '');
  await nextTurn();
  assert.deepEqual([client.isClosed, client.isAtRest, client.errors], [true, true, []]);
});

test('managesieve: fuzzed commands, cut anywhere: one answer each, the same as whole, and no mistake of ours', async () => {
  const [one, other] = [await story(), await story()];
  const name = fc.constantFrom(
    'PUTSCRIPT',
    'PUTSCRIPT',
    'GETSCRIPT',
    'SETACTIVE',
    'DELETESCRIPT',
    'RENAMESCRIPT',
    'CHECKSCRIPT',
    'HAVESPACE',
    'LISTSCRIPTS',
    '',
  );
  const known = fc.constantFrom('"a"', '"keep;"', '"keep;"', '""', '7', 'atom', literal('if {'));
  const argument = fc.oneof({ weight: 4, arbitrary: known }, fc.string({ unit: 'binary' }).map(literal));
  const line = fc.tuple(name, fc.array(argument, { maxLength: 2 })).map(([first, rest]) => [first, ...rest].join(' '));
  const visits = fc.property(fc.array(line, { maxLength: 12 }), fc.array(fc.nat()), async (lines, places) => {
    const [whole, cut] = [await one.login(), await other.login()];
    for (const piece of cutAt(Buffer.from(lines.map((each) => `${each}\r\n`).join('')), places)) await cut.feed(piece);
    const heard = await whole.say(...lines);
    assert.equal(cut.heard(), heard);
    assert.deepEqual([statuses(heard).length, whole.errors], [lines.length, []]);
  });
  await fc.assert(visits, { numRuns: sampled(200) });
});

test('managesieve: a delegate who may only read: lists the scripts, and changes none', async () => {
  const { world, client, login } = await story();
  await client.say(put('a'));
  Object.assign(world, { isDelegate: true, isReadOnly: true });
  const heard = await (await login()).say(put('b'), 'SETACTIVE "a"', 'DELETESCRIPT "a"', 'LISTSCRIPTS');
  assert.deepEqual([statuses(heard), heard.endsWith(`\n"a"\n${DONE}`)], [['NO', 'NO', 'NO', 'OK'], true]);
});
