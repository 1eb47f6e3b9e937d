import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replicationLimits } from '../limits.ts';
import { DatabaseCheckpoints } from './database-checkpoints.ts';

const { commitsPerCheckpoint, logFilesPerCheckpoint } = replicationLimits;

/** Which of so many commits are carried over, when the log grows by `files` for each. */
function carriedOver(commits: number, files: number): readonly number[] {
  const checkpoints = new DatabaseCheckpoints(
    async () => true,
    () => 1,
  );
  const all = Array.from({ length: commits }, (_, index) => index + 1);
  return all.filter((commit) => checkpoints.due(commit * files) !== undefined);
}

test('checkpoints: with every so-many-th commit, and sooner the quicker the log grows', () => {
  assert.deepEqual(carriedOver(2 * commitsPerCheckpoint, 1), [commitsPerCheckpoint, 2 * commitsPerCheckpoint]);
  assert.deepEqual(carriedOver(7, logFilesPerCheckpoint / 3), [3, 6]);
  assert.deepEqual(carriedOver(3, logFilesPerCheckpoint), [1, 2, 3]);
});
