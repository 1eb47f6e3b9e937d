import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND_HALF_MS } from '../../store/limits.ts';
import type { ReportedResumeState } from './resume-state.ts';
import { Client, literal, makeWorld } from './testing/imap-world.ts';

test('continuity: a command was done and is forgotten, and the next copy dies too: the third does not do it again', async () => {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const options = { connectionId: Buffer.alloc(16, 3), onRest: (state: ReportedResumeState) => told.push(state) };
  const first = new Client(world, options);
  await first.say(`a APPEND INBOX ${literal('x')}`, 'b SELECT INBOX');
  const known = told.at(-1) as ReportedResumeState;
  const line = 'c COPY 1 Trash';
  await first.say(line);
  first.session.disconnected();
  for (const half of [1, 2]) {
    world.clock.advance(COMMAND_HALF_MS);
    await new Client(world, { connectionId: Buffer.alloc(16, half) }).say(`a CREATE Half${half}`);
  }
  const said = { repeatedBytes: line.length + 2, invited: 0 };
  const second = new Client(world, options);
  await second.session.resume(known, said);
  second.session.disconnected();
  const third = new Client(world, options);
  await third.session.resume(told.at(-1) as ReportedResumeState, said);
  assert.match(await third.say(line), /^\* BYE The outcome /);
});

test('continuity: the next copy takes no change when it hears an APPEND again: the client hears BYE, and not NO', async () => {
  const world = await makeWorld();
  const told: ReportedResumeState[] = [];
  const options = { connectionId: Buffer.alloc(16, 3), onRest: (state: ReportedResumeState) => told.push(state) };
  await new Client(world, options).say('a NOOP');
  world.journal.isBusy = true;
  const line = `b APPEND INBOX ${literal('x')}`;
  const next = new Client(world, options);
  await next.session.resume(told.at(-1) as ReportedResumeState, { repeatedBytes: line.length + 2, invited: 0 });
  assert.match(await next.say(line), /^\* BYE The outcome /);
  assert.match(await new Client(world, options).say(line), /^b NO \[UNAVAILABLE\]/, 'said for the first time');
});
