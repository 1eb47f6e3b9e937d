import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { overviewOf } from '../../admin/testing/overview-of.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { HistoryRecorder } from './history-recorder.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-history-'));
after(() => rmSync(folder, { recursive: true }));

test('history: the host stops and starts: it is there again; a file that is damaged begins again', async () => {
  const path = join(folder, 'history.json');
  const clock = new ManualClock();
  const picture = () => overviewOf(new FakeCluster());
  const open = () => new HistoryRecorder({ path, picture, clock, logger: silentLogger });
  const first = open();
  await clock.advance(0);
  while (first.history.hour.length === 0) await turn();
  await first.stop();
  const second = open();
  assert.deepEqual(second.history, first.history);
  await second.stop();
  for (const text of ['{"hour": [', '{"hour": 1}', '']) {
    writeFileSync(path, text);
    const reopened = open();
    assert.deepEqual(reopened.history.day, []);
    await reopened.stop();
  }
});
