import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREVIOUS_LEVEL } from '../base/format-levels.ts';
import { silentLogger } from '../base/logger.ts';
import { epochOf } from '../base/lsn.ts';
import { SeededRandom } from '../base/random.ts';
import { ManualClock } from '../base/testing/manual-clock.ts';
import type { ActivationGrant } from '../cluster/copy-control.ts';
import { readFrame } from '../log/record.ts';
import { MemoryDisk } from '../log/testing/memory-disk.ts';
import { Packs } from '../store/bodies/packs.ts';
import { Database } from '../store/database/database.ts';
import { MIGRATIONS } from '../store/database/migrations.ts';
import { digestApplied } from '../store/digest.ts';
import { decodeFact } from '../store/facts.ts';
import { Queries } from '../store/queries.ts';
import { Replayer } from '../store/replay.ts';
import { MemoryPacks } from '../store/testing/memory-packs.ts';
import { asFirstRelease, asOldData } from '../store/testing/old-data.ts';
import { makeMailbox, makeWorld, newDelivery, SIGNATURE } from '../store/testing/store-world.ts';
import { CopyFiles } from './copy-files.ts';
import { CopyHosts } from './copy-hosts.ts';
import type { CopyOptions } from './copy-options.ts';
import { enterEpoch, epochStart } from './epoch-start.ts';

const ANNA = 'anna@example.test';
const STEPS = MIGRATIONS.filter(({ level = PREVIOUS_LEVEL }) => level <= PREVIOUS_LEVEL);
const MIGRATED = STEPS.map(() => 'SchemaMigrated');

async function newCopy() {
  const [disk, clock] = [new MemoryDisk(), new ManualClock()];
  const unused = () => Promise.reject(new Error('The test does not need it'));
  const storage = {
    disk,
    databasePath: ':memory:',
    openDevice: () => disk.device(),
    openPacks: () => new MemoryPacks(),
    prepare: () => Promise.resolve(),
    checkpointDatabase: () => Promise.resolve(true),
    takeSnapshot: unused,
    putDatabaseAside: unused,
  };
  const common = { host: 'node1', incarnation: 1, clock, storage, logger: silentLogger };
  const files = new CopyFiles({
    ...common,
    circularLogging: true,
    random: new SeededRandom(1),
    yieldTurn: () => Promise.resolve(),
    committedLsn: () => 0,
  });
  await files.open();

  const records = async () => {
    const all = [];
    for await (const item of files.log.reader.readFile(files.log.firstGeneration))
      if (item.type === 'record') all.push(readFrame(Buffer.from(item.frame)));
    return all;
  };

  /** Returns the types of the epoch's records. */
  const activate = async (epoch: number, lossy: ActivationGrant['lossy'] = null): Promise<string[]> => {
    const alone = { copies: ['node1'], inSync: ['node1'], mode: 'sync', previousActive: null } as const;
    const grant = { ...alone, epoch, formatLevel: PREVIOUS_LEVEL, lossy };
    await enterEpoch(files, grant, { ...common, copies: new CopyHosts('node1', grant) } as unknown as CopyOptions);
    const own = (await records()).filter(({ lsn }) => epochOf(lsn) === epoch);
    return own.map(({ kind, payload }) => decodeFact(kind, payload).type);
  };

  const assertReplays = async (): Promise<void> => {
    const database = new Database({ path: ':memory:', signature: SIGNATURE });
    const replayer = new Replayer({ database, packs: new Packs(new MemoryPacks()) });
    for (const record of await records()) replayer.apply(record);
    assert.deepEqual(digestApplied(database), digestApplied(files.openStore.database));
  };
  return { files, common, activate, assertReplays };
}

test('epoch start: a new storage group: has the whole schema, and its next epoch begins with one record', async () => {
  const { files, activate, assertReplays } = await newCopy();
  assert.deepEqual(await activate(1), ['EpochStarted', ...MIGRATED]);
  assert.equal(files.openStore.database.schemaVersion, STEPS.at(-1)?.version);
  assert.deepEqual(await activate(2), ['EpochStarted']);
  await assertReplays();
  await files.close();
});

for (const schemaVersion of [3, 15, 25]) {
  test(`epoch start: a loss in a log of schema ${schemaVersion}: is recorded after the missing migrations`, async () => {
    const today = makeWorld();
    await makeMailbox(today.store, ANNA);
    await today.store.deliver(newDelivery(1, [ANNA]));
    const { files, common, activate, assertReplays } = await newCopy();
    const first = epochStart({ ...common, epoch: 1, loss: null, log: files.log, formatLevel: PREVIOUS_LEVEL });
    files.startEpoch(1, first.kind, first.payload);
    for (const { kind, payload } of asOldData(today, { schemaVersion, rewrite: asFirstRelease }).journal.records)
      files.log.append(kind, payload);

    const end = { lsn: files.endLsn, generation: 1 };
    const lossy = { epoch: 2, from: null, to: 'node1', missingGenerations: 0, lastKept: end, hint: end };
    const missing = MIGRATED.slice(STEPS.findIndex(({ version }) => version > schemaVersion));
    const types = await activate(2, { ...lossy, cause: 'administrator' });
    assert.deepEqual(types, ['EpochStarted', ...missing, 'MeetingChecksSet']);
    const checks = new Queries(files.openStore.database).sending.meetingChecks();
    assert.deepEqual(
      checks.map(({ value }) => JSON.parse(value)),
      [{ kind: 'loss' }],
    );
    await assertReplays();
    await files.close();
  });
}
