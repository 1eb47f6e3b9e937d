import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { copyView, documentOf, GROUP } from '../testing/documents.ts';
import { ReachWatch } from './reach-watch.ts';

/** A serves, and a hub on a machine of its own is the only door. `doorsAtB`: undefined when B does not answer. */
function storyOf(doorsAtA: readonly string[], doorsAtB: readonly string[] | undefined, sharedStorage = false) {
  const moves: string[] = [];
  const clock = new ManualClock();
  const watch = new ReachWatch({
    doorHosts: () => ['hub1'],
    cluster: {
      status: () => ({ document: documentOf({ sharedStorage }) }) as never,
      handOff: async (_storageGroup, target) => {
        moves.push(target);
        return { kind: 'moved' };
      },
    },
    copies: {
      all: [{ storageGroup: GROUP, copy: 'A' }],
      view: () => copyView({ state: 'active', doors: doorsAtA }),
    },
    askView: async () => doorsAtB && copyView({ doors: doorsAtB }),
    doorlessPatienceMs: 3_000,
    clock,
    logger: silentLogger,
  });
  const lookTwice = async (): Promise<readonly string[]> => {
    await watch.look();
    await clock.advance(1_500);
    await watch.look();
    return moves;
  };
  return { watch, moves, lookTwice };
}

test('reach: the only door has lost the copy that serves and finds the other one: handed over, and not at once', async () => {
  const { watch, moves, lookTwice } = storyOf([], ['hub1']);
  await watch.look();
  assert.deepEqual(moves, []);
  assert.deepEqual(await lookTwice(), ['B']);
});

test('reach: doors start long after the copies, and find the other copy a moment earlier: it stays', async () => {
  const [doorsAtA, doorsAtB]: [string[], string[]] = [[], []];
  const { watch, lookTwice } = storyOf(doorsAtA, doorsAtB);
  await lookTwice();
  doorsAtB.push('hub1');
  await watch.look();
  doorsAtA.push('hub1');
  assert.deepEqual(await lookTwice(), []);
});

test('reach: people reach it, or nobody could do better: it stays', async () => {
  assert.deepEqual(await storyOf(['hub1'], ['hub1']).lookTwice(), []);
  assert.deepEqual(await storyOf([], []).lookTwice(), []);
  assert.deepEqual(await storyOf([], undefined).lookTwice(), []);
});

test('reach: shared storage, and no door is connected: it stays for as long as doors take to start again', async () => {
  const { lookTwice } = storyOf([], ['hub1'], true);
  assert.deepEqual(await lookTwice(), []);
  assert.deepEqual(await lookTwice(), ['B']);
});
