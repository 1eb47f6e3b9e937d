/**
 * One copy's storage on the real disk, driven like a copy drives it and by nothing else: for the tests that kill it, or
 * take its disk away, in the middle. Messages are numbered, so that anybody can say which of them are there.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { silentLogger } from '../../src/base/logger.ts';
import { UidSet } from '../../src/mail/uid-set.ts';
import { openBackupFolder } from '../../src/platform/disk/backup-folder.ts';
import { CopyFolder } from '../../src/platform/disk/copy-folder.ts';
import { machineClock, machineRandom, yieldTurn } from '../../src/platform/process/machine.ts';
import { CopyFiles } from '../../src/replication/copy-files.ts';
import { CopyHousekeeping } from '../../src/replication/copy-housekeeping.ts';
import { sumsOf } from '../../src/replication/seeding/seed-manifest.ts';
import { SeedStaging } from '../../src/replication/seeding/seed-staging.ts';
import type { PieceSizes } from '../../src/store/bodies/large-messages.ts';
import { endPack } from '../../src/store/bodies/packs.ts';
import { WAL_RESTART } from '../../src/store/commit.ts';
import type { Journal } from '../../src/store/database/journal.ts';
import { encodeFact } from '../../src/store/facts.ts';
import { BodyMover } from '../../src/store/maintenance/body-mover.ts';
import { bodiesOfPack } from '../../src/store/maintenance/describe-copy.ts';
import { takeSnapshot } from '../../src/store/snapshot.ts';
import { StorageGroup } from '../../src/store/storage-group.ts';
import { denseText, halvingText } from '../../src/store/testing/filler-text.ts';
import { mountStore, UNCOMPRESSED } from '../../src/store/testing/mount-store.ts';
import { newDelivery, newMessage, shownTo } from '../../src/store/testing/store-world.ts';
import { defragmentCopy } from '../../src/tools/eseutil/offline.ts';
import { Progress } from '../../src/tools/eseutil/progress.ts';

const ADDRESS = 'jo@example.test';
/** Small, so that a few messages make a new file. */
const FILE_BYTES = 16 * 1024;
/** So that the longest messages come in pieces. */
const PIECE_SIZES = { wholeBytes: 20_000, pieceBytes: 8_000, underWayBytes: 64_000 };

export class StorageUnderTest {
  readonly root: string;
  readonly #folder: CopyFolder;
  readonly files: CopyFiles;
  #store: StorageGroup | undefined;
  #delivered = 0;
  #checkpointedLsn = 0;

  /** `root`: holds `copy`, `second` (where a seed goes) and `backups`. */
  constructor(root: string, copy = 'copy') {
    this.root = root;
    this.#folder = new CopyFolder(join(root, copy), takeSnapshot);
    this.files = new CopyFiles({ ...this.#options, committedLsn: () => this.files.durableLsn });
  }

  get #options() {
    return {
      circularLogging: true,
      fileSizeBytes: FILE_BYTES,
      storage: this.#folder,
      clock: machineClock,
      random: machineRandom,
      logger: silentLogger,
      yieldTurn,
    };
  }

  /** Recovered, replayed, and serving under a new epoch. */
  async open(): Promise<void> {
    await this.recover();
    this.#startEpoch();
    await this.files.applyAll();
    this.#store = this.#mount(UNCOMPRESSED);
    if (this.#store.mailboxByAddress(ADDRESS) === undefined) {
      await this.#store.createMailbox({ address: ADDRESS, displayName: 'Jo', credential: null });
      await this.#store.createFolder(1, 'Waste');
    }
    this.#delivered = Math.max(0, ...this.messages());
  }

  /** As a process that starts finds it: everything that the log holds is in the database. */
  async recover(): Promise<void> {
    await this.files.open();
    if (this.files.generation > 0) await this.files.applyAll();
  }

  #startEpoch(): void {
    const { log } = this.files;
    const { kind, payload } = encodeFact({
      type: 'EpochStarted',
      epoch: log.epoch + 1,
      previousEndLsn: log.endLsn,
      previousChain: log.chain,
      host: 'node1',
      incarnation: 1,
      timeMs: machineClock.wallMs(),
      uidJump: 0,
    });
    this.files.startEpoch(log.epoch + 1, kind, payload);
  }

  /** From `open` until this call, mail is stored whole and as it is, like that from before compression. */
  startCompressing(): void {
    this.#store = this.#mount(PIECE_SIZES);
  }

  #mount(pieceSizes: PieceSizes): StorageGroup {
    const { log } = this.files;
    const journal: Journal = {
      admit: (bytes) => log.admit(bytes),
      nextLsn: () => log.endLsn + 1,
      append: (kind, bytes) => log.append(kind, bytes).lsn,
      committed: (lsn) => log.durable(lsn),
      mayEnterDatabase: async () => true,
    };
    return mountStore({ ...this.files.mount(), journal, clock: machineClock, random: machineRandom, pieceSizes });
  }

  /** Compresses the mail of the first pack, which came before `startCompressing`. */
  async convert(): Promise<void> {
    const { database, packs } = this.files.openStore;
    const count = { bodies: 0, bytes: 0, damaged: 0, converted: 0, savedBytes: 0 };
    await this.#serving().runExclusive(() => {
      if (database.tally.pack === 1) endPack(database.tally);
      const mover = new BodyMover({ database, packs }, count, true);
      mover.step(1, bodiesOfPack(database, 1).ids, 0, () => false);
      mover.finish();
    });
  }

  /** The next message; its number once it is kept. */
  async deliver(): Promise<number> {
    const store = this.#serving();
    this.#delivered += 1;
    const number = this.#delivered;
    await store.deliver(newDelivery(number, [ADDRESS], { bytes: bodyOf(number) }));
    await store.settled();
    return number;
  }

  /** Two messages that nobody counts come and go, so that there is something to release. */
  async expunge(): Promise<void> {
    const store = this.#serving();
    const waste = store.folderByName(1, 'Waste');
    assert.ok(waste !== undefined);
    const { uids } = await store.append(waste.id, [newMessage(denseText(1, 9_000)), newMessage('y')]);
    await store.changeFlags(waste.id, UidSet.of(uids), { operation: 'add', flags: 8, keywords: [] });
    await store.expunge(waste.id);
    await store.settled();
  }

  async commit(): Promise<void> {
    await this.#serving().commitDatabase();
  }

  /** As every so-many-th commit of a copy. */
  async commitAndCheckpoint(): Promise<void> {
    const store = this.#serving();
    let isComplete = false;
    const lsn = await store.commitDatabase(async () => {
      isComplete = await this.#folder.checkpointDatabase(WAL_RESTART);
      return isComplete;
    });
    if (isComplete) this.#checkpointedLsn = lsn;
  }

  async release(): Promise<void> {
    await this.files.log.removeBelow(this.#checkpointedLsn);
  }

  async backUp(): Promise<string> {
    const upkeep = new CopyHousekeeping({
      ...this.#options,
      // A backup retries a failing disk for two minutes.
      clock: { ...machineClock, after: (delayMs, fire) => machineClock.after(delayMs / 1000, fire) },
      host: 'node1',
      storageGroup: 'First Storage Group',
      files: this.files,
      active: () => ({
        committedLsn: this.files.durableLsn,
        exposedChanges: null,
        commitTimes: { count: 0, sumMs: 0 },
      }),
      mounted: () => this.#store,
      obstacle: () => undefined,
      role: () => undefined,
      yieldTurn,
      seed: () => null,
      quarantine: () => ({
        facts: { messages: 0, tooOld: 0, changes: 0, waiting: 0, aside: 0 },
        wake: () => undefined,
      }),
    });
    const place = openBackupFolder(join(this.root, 'backups'), machineClock);
    return (await upkeep.backUp(place, 'Full', () => undefined)).id;
  }

  /** Seeds `second` from what is committed here; how many messages that holds. */
  async seed(): Promise<number> {
    const messages = this.#delivered;
    const { disk } = new CopyFolder(join(this.root, 'second'), takeSnapshot);
    const place = new SeedStaging(disk);
    const snapshot = await this.files.takeSnapshot();
    const manifest = { ...snapshot.manifest, ends: [] };
    try {
      await place.begin(manifest);
      for (const file of manifest.files) {
        const bytes = await snapshot.read(file.name, 0, file.sizeBytes);
        for (const { position, length } of await place.missing(file.name, 0, bytes.length, sumsOf(bytes))) {
          await place.write(file.name, position, bytes.subarray(position, position + length));
        }
        await place.finish(file);
      }
      await place.verify(manifest.files, () => undefined);
      await place.install(manifest, { keep: false, surplus: [] });
    } finally {
      await snapshot.release();
    }
    return messages;
  }

  async defragment(): Promise<void> {
    const out = { print: () => undefined, progress: new Progress(() => undefined) };
    await defragmentCopy(join(this.root, 'copy'), out);
  }

  async close(): Promise<void> {
    this.#store = undefined;
    await this.files.close();
    await this.#folder.close();
  }

  /** After a failure: lets go of whatever can be let go of. */
  async abandon(): Promise<void> {
    await this.close().catch(() => undefined); // it has failed already, and its failure was told
  }

  /** The numbers of the messages that are here, each compared byte for byte. */
  messages(): number[] {
    if (this.files.appliedLsn === 0) return [];
    const journal: Journal = {
      admit: () => assert.fail('Nothing is written here'),
      nextLsn: () => assert.fail('Nothing is written here'),
      append: () => assert.fail('Nothing is written here'),
      committed: async () => undefined,
      mayEnterDatabase: async () => false,
    };
    const store = new StorageGroup({ ...this.files.mount(), journal, clock: machineClock, random: machineRandom });
    const folder = this.#inbox(store);
    if (folder === undefined) return [];
    return store.messages(folder.id, 1, folder.uidNext, folder.uidNext).map(({ uid, bodyId }) => {
      const bytes = store.body(bodyId);
      const number = Number(/^number (\d+)/.exec(bytes.toString('latin1', bytes.indexOf('\r\n\r\n') + 4))?.[1]);
      assert.ok(bytes.equals(shownTo(ADDRESS, bodyOf(number))), `message ${uid} is another one`);
      return number;
    });
  }

  #serving(): StorageGroup {
    assert.ok(this.#store !== undefined, 'The storage is open');
    return this.#store;
  }

  #inbox(store: StorageGroup) {
    return store.folderByName(1, 'INBOX');
  }
}

/** The messages differ in length, and a few exceed a log file. Two of three shrink when they are compressed. */
function bodyOf(number: number): Buffer {
  const words = `number ${number} of many `;
  const filler = number % 3 === 0 ? denseText : halvingText;
  const sizeBytes = number % 11 === 0 ? 30_000 : 400 + ((number * 733) % 4_000);
  return Buffer.from(`From: a@example.test\r\nSubject: ${number}\r\n\r\n${words}${filler(number, sizeBytes)}\r\n`);
}
