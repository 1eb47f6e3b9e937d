import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Channel, type Frame, frameParts } from '../../base/wire/network.ts';
import { ResponseBatcher } from './response-batcher.ts';

function world() {
  const frames: string[] = [];
  let endTurn = (): void => undefined;
  const channel = {
    send: (frame: Frame) => frames.push(Buffer.concat(frameParts(frame)).toString()),
  } as unknown as Channel;
  const yieldTurn = (): Promise<void> =>
    new Promise((resolve) => {
      endTurn = resolve;
    });
  const answers = new ResponseBatcher({ channel, yieldTurn, restMark: '#' });
  const say = (...texts: string[]): void => {
    for (const text of texts) answers.send([Buffer.from(text)]);
  };
  const nextTurn = async (): Promise<void> => {
    endTurn();
    for (let step = 0; step < 3; step++) await Promise.resolve();
  };
  return { frames, answers, say, nextTurn };
}

test('answers of one turn: the first leaves at once, the others together, in their order', async () => {
  const { frames, say, nextTurn } = world();
  say('a', 'b', 'c');
  assert.deepEqual(frames, ['a']);
  await nextTurn();
  say('d');
  assert.deepEqual(frames, ['a', 'bc', 'd']);
  await nextTurn();
  assert.deepEqual(frames, ['a', 'bc', 'd']);
});

test('answers of one turn: before the channel is closed they leave; many do not wait for the end', async () => {
  const { frames, answers, say } = world();
  say('a', 'x'.repeat(40_000), 'b', 'c');
  assert.deepEqual(
    frames.map(({ length }) => length),
    [1, 40_000],
  );
  answers.flush();
  assert.equal(frames.at(-1), 'bc');
});

test('answers of one turn: before them stands how to go on behind the last, and nothing in the middle of one', async () => {
  const { frames, answers, nextTurn } = world();
  const at = (heardBytes: number) => ({
    condstore: false,
    qresync: false,
    idleTag: null,
    folder: null,
    heardBytes,
  });
  const told = (): unknown[] =>
    frames.map((frame) => (/^#.*"heardBytes":(\d+)}\n(.*)$/.exec(frame) ?? [0, 0, frame]).slice(1));
  answers.send([Buffer.from('a')], undefined, at(1));
  answers.send([Buffer.from('b')], undefined, at(2));
  answers.send([Buffer.from('c')], undefined, at(3));
  await nextTurn();
  answers.send([Buffer.from('d')], undefined, at(4));
  answers.send([Buffer.from('e')], undefined, at(5));
  answers.send([Buffer.from('half of f')]);
  answers.sendState(at(6));
  assert.deepEqual(told(), [
    ['1', 'a'],
    ['3', 'bc'],
    ['4', 'd'],
    [0, 'ehalf of f'],
    ['6', ''],
  ]);
});
