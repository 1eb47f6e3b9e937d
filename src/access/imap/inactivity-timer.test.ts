import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { Client, literal, makeWorld } from './testing/imap-world.ts';

const APPEND = `x APPEND INBOX ${literal('Subject: x\r\n\r\nbody\r\n')}`;

test('session: a client that waits in silence: hears every two minutes that we are there', async () => {
  const world = await makeWorld();
  const client = new Client(world);
  await client.say('a SELECT INBOX');
  world.clock.advance(300_000);
  assert.equal(await client.settle(), '', 'nobody waits for anything');
  await client.say('b IDLE');
  world.clock.advance(100_000);
  await new Client(world).say(APPEND);
  await client.settle();
  world.clock.advance(100_000);
  assert.equal(await client.settle(), '', 'something was said in between');
  for (let times = 0; times < 3; times++) {
    world.clock.advance(120_000);
    assert.equal(await client.settle(), '* OK Still here\n');
  }
  assert.equal(await client.say('DONE'), 'b OK IDLE completed\n');
});

test('session: a long command: signs of life before its answer, none inside of it', async () => {
  const world = await makeWorld();
  await new Client(world).say(APPEND);
  const finish = Promise.withResolvers<undefined>();
  mock.method(world.store, 'searchTexts', () => finish.promise);
  const client = new Client(world);
  await client.say('a SELECT INBOX');
  const search = client.session.feed(Buffer.from('b SEARCH SUBJECT x\r\n'));
  await client.settle();
  world.clock.advance(120_000);
  assert.equal(await client.settle(), '* OK Still here\n');
  finish.resolve(undefined);
  await search;
  assert.equal(client.heard(), '* SEARCH 1\nb OK SEARCH completed\n');
  let isSlow = true;
  const reader = new Client(world, { send: () => (isSlow ? new Promise(() => undefined) : Promise.resolve()) });
  isSlow = false;
  await reader.say('a SELECT INBOX');
  isSlow = true;
  void reader.session.feed(Buffer.from('b FETCH 1 BODY[]\r\n'));
  assert.match(await reader.settle(), /^\* 1 FETCH/);
  world.clock.advance(120_000);
  assert.equal(await reader.settle(), '');
});
