/** A copy that is activated from a backup does not send the JMAP submissions that were waiting in it. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { HIGHEST_LEVEL } from '../../src/base/format-levels.ts';
import { silentLogger } from '../../src/base/logger.ts';
import { SeededRandom } from '../../src/base/random.ts';
import { DAY_MS } from '../../src/base/units.ts';
import type { ActivationGrant } from '../../src/cluster/copy-control.ts';
import { CopyFolder } from '../../src/platform/disk/copy-folder.ts';
import { yieldTurn } from '../../src/platform/process/machine.ts';
import { CopyFiles } from '../../src/replication/copy-files.ts';
import type { CopyOptions } from '../../src/replication/copy-options.ts';
import { enterEpoch } from '../../src/replication/epoch-start.ts';
import { Queries } from '../../src/store/queries.ts';
import { takeSnapshot } from '../../src/store/snapshot.ts';
import { openSubmissions, planAfterDataLoss, type Submission } from '../../src/store/submissions/submissions.ts';
import { FILE_BYTES, LoneCopy } from '../../src/transfer/testing/lone-copy.ts';

for (const restored of ['copy', 'cluster'])
  test(`JMAP sending: a ${restored} is restored with a held message: only its report is left to send`, async (t) => {
    const copy = new LoneCopy(t);
    await copy.start();
    const dueMs = copy.wallMs + DAY_MS;
    const held: Partial<Submission> = {
      id: 'S1',
      recipients: ['kim@far.test'],
      undoStatus: 'pending',
      sendAtMs: dueMs,
      dueMs,
    };
    await copy.store.submissions.of(1).change(() => [held as Submission]);
    await copy.backUp('Full');
    await copy.restore('restored');
    const storage = new CopyFolder(join(copy.root, 'restored'), takeSnapshot);
    const parts = { storage, clock: copy.clock, random: new SeededRandom(1), logger: silentLogger, yieldTurn };
    const files: CopyFiles = new CopyFiles({
      ...parts,
      fileSizeBytes: FILE_BYTES,
      circularLogging: false,
      committedLsn: () => files.durableLsn,
    });
    try {
      await files.open();
      const queries = new Queries(files.openStore.database);
      const afterLossyFailover = [dueMs, dueMs + DAY_MS].map(
        (nowMs) => planAfterDataLoss(queries, false, nowMs).length,
      );
      assert.deepEqual(afterLossyFailover, [0, 1]);
      const requests = { publishHint: async () => 'refused', nudge: () => undefined };
      const options = { ...parts, host: 'node1', incarnation: 1, copies: { become: () => undefined }, requests };
      // As service/restore leaves a copy: without its marker, and with a loss in the register.
      if (restored === 'cluster') await files.markComplete();
      const lossy = restored === 'cluster' ? { epoch: 2, cause: 'administrator' } : null;
      const grant = { epoch: 2, lossy, formatLevel: HIGHEST_LEVEL } as ActivationGrant;
      // The first activation fails after its first record, so the second one has no loss of its own.
      const enter = (changes: object) => enterEpoch(files, { ...grant, ...changes }, options as unknown as CopyOptions);
      await assert.rejects(enter({ needsFirstHint: true }), { code: 'CannotActivate' });
      await enter({ epoch: 3 });
      assert.match(String(openSubmissions(new Queries(files.openStore.database), 1)[0]?.replies), /^554 .* restored/);
      const checks = new Queries(files.openStore.database).sending.meetingChecks().map(({ value }) => value);
      assert.deepEqual(checks, ['{"kind":"loss"}'], 'and all meetings are compared');
    } finally {
      await files.close();
      await storage.close();
    }
  });
