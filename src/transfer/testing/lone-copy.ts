/** A single active copy on a real disk, for tests of backups and archives. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { SeededRandom } from '../../base/random.ts';
import { readFrame } from '../../log/record.ts';
import { FLAG_DELETED, FLAG_FLAGGED, FLAG_SEEN } from '../../mail/flags.ts';
import { UidSet } from '../../mail/uid-set.ts';
import { openBackupFolder } from '../../platform/disk/backup-folder.ts';
import { CopyFolder } from '../../platform/disk/copy-folder.ts';
import { machineClock, yieldTurn } from '../../platform/process/machine.ts';
import type { BackupManifest, BackupType } from '../../replication/backup/backup-manifest.ts';
import { CopyFiles } from '../../replication/copy-files.ts';
import { CopyHousekeeping } from '../../replication/copy-housekeeping.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database } from '../../store/database/database.ts';
import type { Journal } from '../../store/database/journal.ts';
import { digestApplied } from '../../store/digest.ts';
import { encodeFact } from '../../store/facts.ts';
import { PIECE_SIZES } from '../../store/limits.ts';
import { Replayer } from '../../store/replay.ts';
import { takeSnapshot } from '../../store/snapshot.ts';
import type { StorageGroup } from '../../store/storage-group.ts';
import { MemoryPacks } from '../../store/testing/memory-packs.ts';
import { mountStore } from '../../store/testing/mount-store.ts';
import { newDelivery, newMessage } from '../../store/testing/store-world.ts';
import { assembleCopy } from '../restore/assemble-copy.ts';
import { parseRestorePoint } from '../restore/restore-point.ts';

export const FILE_BYTES = 16 * 1024;

export class LoneCopy {
  readonly root = mkdtempSync(join(tmpdir(), 'holdfast-backup-'));
  readonly backups = join(this.root, 'backups');
  wallMs = Date.UTC(2026, 10, 22, 12);
  readonly clock = { ...machineClock, wallMs: () => this.wallMs };
  readonly #folder = new CopyFolder(join(this.root, 'copy'), takeSnapshot);
  readonly files: CopyFiles;
  readonly upkeep: CopyHousekeeping;
  isPassive = false;
  #store: StorageGroup | undefined;

  constructor(context: TestContext, circularLogging = false) {
    const options = {
      circularLogging,
      fileSizeBytes: FILE_BYTES,
      storage: this.#folder,
      clock: this.clock,
      random: new SeededRandom(1),
      logger: silentLogger,
      yieldTurn,
    };
    this.files = new CopyFiles({ ...options, committedLsn: () => this.files.durableLsn });
    this.upkeep = new CopyHousekeeping({
      ...options,
      host: 'node1',
      storageGroup: 'First Storage Group',
      files: this.files,
      active: () =>
        this.isPassive
          ? undefined
          : { committedLsn: this.files.durableLsn, exposedChanges: null, commitTimes: { count: 0, sumMs: 0 } },
      obstacle: () => undefined,
      role: () => undefined,
      mounted: () => undefined,
      seed: () => null,
      quarantine: () => ({
        facts: { messages: 0, tooOld: 0, changes: 0, waiting: 0, aside: 0 },
        wake: () => undefined,
      }),
    });
    context.after(async () => {
      await this.files.close();
      await this.#folder.close();
      rmSync(this.root, { recursive: true });
    });
  }

  get store(): StorageGroup {
    assert.ok(this.#store);
    return this.#store;
  }

  async start(): Promise<void> {
    await this.files.open();
    await this.startEpoch(1);
    await this.store.createMailbox({ address: 'jo@example.test', displayName: 'Jo', credential: null });
  }

  async startEpoch(epoch: number): Promise<void> {
    await this.files.returnToCommitted();
    const { log } = this.files;
    const started = { epoch, previousEndLsn: log.endLsn, previousChain: log.chain, host: 'node1' };
    const fact = { type: 'EpochStarted', ...started, incarnation: 1, timeMs: this.wallMs, uidJump: 0 } as const;
    const { kind, payload } = encodeFact(fact);
    this.files.startEpoch(epoch, kind, payload);
    await this.files.applyAll();
    const journal: Journal = {
      admit: (bytes) => this.files.log.admit(bytes),
      nextLsn: () => this.files.log.endLsn + 1,
      append: (recordKind, bytes) => this.files.log.append(recordKind, bytes).lsn,
      committed: (lsn) => this.files.log.durable(lsn),
      mayEnterDatabase: async () => true,
    };
    this.#store = mountStore({
      ...this.files.mount(),
      journal,
      clock: this.clock,
      random: new SeededRandom(epoch),
      // Tests rely on the sizes of log files, so only large messages are compressed.
      pieceSizes: { ...PIECE_SIZES, leastFramedBytes: PIECE_SIZES.wholeBytes },
    });
  }

  /** Makes a few changes of each kind. */
  async work(round: number): Promise<void> {
    const { store } = this;
    const inbox = store.folderByName(1, 'INBOX')?.id ?? 0;
    const folder = await store.createFolder(1, `Work ${round}/2026.${round}`);
    await store.deliver(newDelivery(round, ['jo@example.test'], { acceptedMs: this.wallMs }));
    const text = `long ${round} ${'x'.repeat(5_000)}`;
    await store.append(inbox, [newMessage(text, { flags: FLAG_FLAGGED, keywords: ['$Work'] }), newMessage('other')]);
    const { uids } = await store.append(folder.id, [newMessage(`kept ${round}`, { flags: FLAG_SEEN })]);
    await store.copy(folder.id, UidSet.of(uids), inbox);
    await store.changeFlags(inbox, UidSet.of([store.uids(inbox)[0] ?? 1]), {
      operation: 'add',
      flags: FLAG_DELETED,
      keywords: [],
    });
    await store.expunge(inbox);
    await store.settled();
  }

  async backUp(type: BackupType, onProgress: (line: string) => void = () => undefined): Promise<BackupManifest> {
    await this.files.commitMounted(this.store);
    this.wallMs += 1_000;
    return await this.upkeep.backUp(openBackupFolder(this.backups, this.clock), type, onProgress);
  }

  /** The digest of a replay from zero up to `lsn`. */
  async digestAt(lsn: number): Promise<string> {
    const { log } = this.files;
    await log.durable(log.endLsn);
    const database = new Database({ path: ':memory:', signature: log.signature ?? Buffer.alloc(16) });
    const replayer = new Replayer({ database, packs: new Packs(new MemoryPacks()) });
    for await (const item of log.reader.readFile(1)) {
      if (item.type === 'record' && item.lsn <= lsn) replayer.apply(readFrame(item.frame));
    }
    const digest = digestApplied(database).sha256;
    database.close();
    return digest;
  }

  async restore(name: string, until?: string): Promise<{ lsn: number; digest: string }> {
    return await assembleCopy({
      from: this.backups,
      to: join(this.root, name),
      until: until === undefined ? undefined : parseRestorePoint(until),
      onProgress: () => undefined,
    });
  }
}
