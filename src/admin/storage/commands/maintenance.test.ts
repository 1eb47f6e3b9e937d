import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../../base/problem.ts';
import type { CopyComparison, CopyReport, HousekeepingReport } from '../../context.ts';
import { execute } from '../../registry.ts';
import { FakeCluster, GROUP, IDENTITY } from '../../testing/fake-cluster.ts';

const LSN = 0x1_0000_0010;

const comparison: CopyComparison = {
  host: 'mbx01-node2',
  lsn: LSN,
  otherLsn: LSN,
  result: 'Different',
  differentFolders: [0, 7],
  reason: null,
};

const NO_DEFRAGMENTATION = { progress: null, lastMs: null };

/** Hosts that answer about their files, and a copy whose scrub found something. */
class MaintainedCluster extends FakeCluster {
  override async answerHost(host: string, method: string, body: object): Promise<unknown> {
    const response = await super.answerHost(host, method, body);
    if (method === 'compare-copy') return [comparison];
    if (method !== 'log-files') return response;
    const need = { name: 'E0000000001.log', generation: 1, lastLsn: LSN, sizeBytes: 1_048_576, createdMs: 0 };
    return [{ ...need, reasons: ['not backed up, and circular logging is off'] }];
  }

  override async copyReports(): Promise<readonly CopyReport[]> {
    const damage = ['packs/00000001.pack, bytes 20 to 4116: message body 3: its checksum is wrong'];
    return (await super.copyReports()).map((report) => ({
      ...report,
      maintenance: {
        damage,
        repairedBodies: 0,
        lastScrubMs: null,
        comparisons: [comparison],
        defragmentation: NO_DEFRAGMENTATION,
      },
    }));
  }
}

/** The passive copy says this of what is done for it. */
class UpkeptCluster extends FakeCluster {
  readonly #upkeep: Partial<HousekeepingReport>;

  constructor(upkeep: Partial<HousekeepingReport>) {
    super();
    this.#upkeep = upkeep;
  }

  override async copyReports(): Promise<readonly CopyReport[]> {
    const backups = { latestFullMs: null, latestIncrementalMs: null };
    const upkeep = { backups, contentIndex: null, ...this.#upkeep };
    return (await super.copyReports()).map((report) =>
      report.host === 'mbx01-node2' ? { ...report, upkeep } : report,
    );
  }
}

/** The passive copy has mail in quarantine, and some of it is not taken. */
const waiting = { quarantine: { messages: 5, tooOld: 0, changes: 1, waiting: 3, aside: 0 } };

async function rowsOf(command: string, parameters: Record<string, unknown> = {}) {
  const cluster = new MaintainedCluster();
  const { rows } = await execute(cluster, { command, parameters }, 'Server Administrator');
  return { rows, cluster };
}

test('Optimize-StorageGroupCopy -Compress: shows the saving', async () => {
  const cluster = new FakeCluster();
  const moved = { emptiedPacks: 1, movedBodies: 3, movedBytes: 900, damagedBodies: 0, freedPages: 0, longestStepMs: 1 };
  cluster.answers['compress-copy'] = { ...moved, compressedBodies: 2, savedBytes: 400 };
  const request = { command: 'Optimize-StorageGroupCopy', parameters: { Identity: GROUP, Compress: true } };
  const { rows } = await execute(cluster, request, 'Server Administrator');
  assert.deepEqual([rows[0]?.['CompressedMessages'], rows[0]?.['SavedBytes']], [2, 400]);
});

test('Get-CompressionStatus: one host is down: the active copy has its figures, and the other the reason', async () => {
  const cluster = new (class extends FakeCluster {
    override answerHost(host: string, method: string, body: object): Promise<unknown> {
      if (host === 'mbx01-node2') throw new Problem('Unreachable', 'It is down');
      return super.answerHost(host, method, body);
    }
  })();
  const request = { command: 'Get-CompressionStatus', parameters: { Identity: GROUP } };
  const { rows } = await execute(cluster, request, 'View-Only Administrator');
  assert.deepEqual(
    rows.map((row) => ['ActiveCopy', 'SavedBytes', 'UnconvertedMessages', 'Error'].map((name) => row[name])),
    [
      [true, 4_000, 1, null],
      [false, null, null, 'It is down'],
    ],
  );
});

test('Test-StorageGroupCopy: copies that differ: the active host is asked, folders are named', async () => {
  const { rows, cluster } = await rowsOf('Test-StorageGroupCopy');
  assert.deepEqual(cluster.asked, [{ to: 'mbx01-node1', method: 'compare-copy', body: { storageGroup: GROUP } }]);
  assert.deepEqual(rows, [
    {
      Identity: IDENTITY,
      ActiveCopy: 'mbx01-node1',
      Copy: 'mbx01-node2',
      Position: '1:16',
      Result: 'Different',
      DifferentFolders: ['0', '7'],
      Error: null,
    },
  ]);
});

test('Get-ContentIndexStatus: an index that is behind: says how long it needs, once it has an estimate', async () => {
  const crawling = {
    state: 'Crawling',
    backlog: 9_000,
    secondsLeft: null,
    indexedLsn: 0,
    databaseLsn: 0,
    failure: null,
  };
  const secondsOf = async (contentIndex: HousekeepingReport['contentIndex']) => {
    const request = { command: 'Get-ContentIndexStatus', parameters: {} };
    const { rows } = await execute(new UpkeptCluster({ contentIndex }), request, 'View-Only Administrator');
    return rows.find((row) => row['Server'] === 'mbx01-node2')?.['ContentIndexSecondsLeft'];
  };
  assert.deepEqual([await secondsOf({ ...crawling, secondsLeft: 12 }), await secondsOf(crawling)], [12, null]);
});

test('Get-LogTruncation: of the active copy, or of the one that is named', async () => {
  const { rows, cluster } = await rowsOf('Get-LogTruncation', { Identity: IDENTITY });
  assert.deepEqual(rows[0]?.['Reasons'], ['not backed up, and circular logging is off']);
  assert.equal(rows[0]?.['LastRecord'], '1:16');
  assert.equal(cluster.asked[0]?.to, 'mbx01-node1');
  const other = await rowsOf('Get-LogTruncation', { Identity: GROUP, Server: 'MBX01-NODE2' });
  assert.equal(other.cluster.asked[0]?.to, 'mbx01-node2');
  await assert.rejects(rowsOf('Get-LogTruncation', { Identity: GROUP, Server: 'elsewhere' }), { code: 'CopyNotFound' });
});

test('Get-QuarantinedChange: of every copy that answers, or of the one that is named', async () => {
  const { rows, cluster } = await rowsOf('Get-QuarantinedChange', { Identity: IDENTITY });
  assert.deepEqual(
    cluster.asked.map(({ to, method }) => `${method} ${to}`),
    ['quarantined-changes mbx01-node1', 'quarantined-changes mbx01-node2'],
  );
  assert.deepEqual([rows[0]?.['Record'], rows[0]?.['State']], ['1:17', 'There']);
  const one = await rowsOf('Get-QuarantinedChange', { Identity: GROUP, Server: 'MBX01-NODE2' });
  assert.deepEqual(
    one.rows.map((row) => row['Server']),
    ['mbx01-node2'],
  );
});

test('Restore-QuarantinedMail: the host whose copy was seeded is asked, once for each storage group', async () => {
  const { rows, cluster } = await rowsOf('Restore-QuarantinedMail', { Identity: IDENTITY, Server: 'MBX01-node2' });
  assert.deepEqual(cluster.asked, [{ to: 'mbx01-node2', method: 'return-quarantined', body: { storageGroup: GROUP } }]);
  assert.deepEqual(rows, [{ Folders: 1 }]);
  await assert.rejects(rowsOf('Restore-QuarantinedMail', { Identity: IDENTITY, Server: 'elsewhere' }), {
    code: 'CopyNotFound',
  });
});

test('Get-LossReport: counts what is in the quarantines of the copies', async () => {
  const order = { command: 'Get-LossReport', parameters: {} };
  const [row] = (await execute(new UpkeptCluster(waiting), order, 'Server Administrator')).rows;
  assert.deepEqual([row?.['QuarantinedMessages'], row?.['QuarantinedChanges']], [5, 1]);
});

test('Get-LossReport: mail that is not back: is counted, whatever keeps it', async () => {
  const quarantine = { messages: 20, tooOld: 1, placeless: 2, changes: 0, waiting: 4, aside: 8 };
  const order = { command: 'Get-LossReport', parameters: {} };
  const [row] = (await execute(new UpkeptCluster({ quarantine }), order, 'Server Administrator')).rows;
  assert.equal(row?.['UnreturnedMessages'], 15);
});

test('Test-ReplicationHealth: mail in quarantine that nobody takes: fails the check of that copy', async () => {
  const order = { command: 'Test-ReplicationHealth', parameters: {} };
  const { rows } = await execute(new UpkeptCluster(waiting), order, 'Server Administrator');
  const failed = rows.filter((each) => each['Result'] === '*FAILED*');
  assert.deepEqual(
    failed.map((row) => [row['Server'], row['Check']]),
    [['mbx01-node2', 'SGCopyQuarantine']],
  );
  assert.match(String(failed[0]?.['Error']), /3 quarantined messages are not restored/);
});

test('Test-ReplicationHealth: a disk that runs full: fails the check of that copy and says what follows', async () => {
  const errorWith = async (room: HousekeepingReport['room']): Promise<unknown> => {
    const order = { command: 'Test-ReplicationHealth', parameters: {} };
    const { rows } = await execute(
      new UpkeptCluster(room === undefined ? {} : { room }),
      order,
      'Server Administrator',
    );
    return rows.find((row) => row['Check'] === 'SGCopyDiskSpace' && row['Server'] === 'mbx01-node2')?.['Error'];
  };
  const MiB = 1024 ** 2;
  const room = { freeBytes: null, isLogFull: false, isShort: false };
  assert.equal(await errorWith(undefined), null);
  assert.equal(await errorWith(room), null);
  assert.equal(await errorWith({ ...room, freeBytes: 1024 * MiB }), null);
  assert.match(String(await errorWith({ ...room, freeBytes: 1023.5 * MiB })), /nearly full, 1023 MiB free$/);
  assert.match(
    String(await errorWith({ ...room, freeBytes: 63 * MiB, isShort: true })),
    /63 MiB free: this copy accepts no new data$/,
  );
  assert.match(
    String(await errorWith({ freeBytes: 0, isLogFull: true, isShort: true })),
    /the disk is full: there is no space for another log file, 0 MiB free$/,
  );
  assert.match(String(await errorWith({ ...room, isLogFull: true })), /there is no space for another log file$/);
});

test('Test-ReplicationHealth: damage and a difference: fail the check of that copy', async () => {
  const { rows } = await rowsOf('Test-ReplicationHealth');
  const row = rows.find((each) => each['Check'] === 'SGCopyDamage' && each['Server'] === 'mbx01-node1');
  assert.equal(row?.['Result'], '*FAILED*');
  assert.match(
    String(row?.['Error']),
    /message body 3: its checksum is wrong; it differs from the copy on mbx01-node2/,
  );
});
