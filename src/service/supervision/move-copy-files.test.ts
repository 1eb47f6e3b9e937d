import assert from 'node:assert/strict';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { type CopyMoveRequest, moveCopy } from './move-copy-files.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-moves-copy-'));
after(() => rmSync(root, { recursive: true }));
/** Another disk, where this machine has one. */
const otherDisk = existsSync('/dev/shm') ? mkdtempSync('/dev/shm/holdfast-moves-copy-') : undefined;
after(() => otherDisk && rmSync(otherDisk, { recursive: true }));

const GROUP = 'First Storage Group';
const HOST = 'node1';

for (const [disk, place] of [
  ['same', root],
  ['another', otherDisk],
] as const) {
  test(`move copy: to the ${disk} disk: everything is there, also what came meanwhile; the old files go when nobody needs them`, {
    skip: place === undefined,
  }, async () => {
    const dataFolder = join(root, `host-${disk}`);
    const usual = hostFiles.copy(dataFolder, GROUP);
    const to = join(place ?? '', 'disk2', 'first');
    for (const folder of ['log', 'packs', 'quarantine/x']) mkdirSync(join(usual, folder), { recursive: true });
    mkdirSync(to, { recursive: true });
    writeFileSync(join(usual, 'packs', '1'), 'a'.repeat(3_000_000));
    writeFileSync(join(usual, 'packs', '2'), 'b');
    writeFileSync(join(usual, 'log', 'E00.log'), 'log');
    let folder: string | undefined;
    const readRegister = async () => {
      const group = { copies: [HOST], traits: { [HOST]: folder === undefined ? { movingTo: to } : { folder } } };
      return { version: 2, storageGroups: { [GROUP]: group } } as unknown as RegisterDocument;
    };
    const ended: number[] = [];
    const copies = { whenEnded: async (_own: unknown, version: number) => void ended.push(version) };
    const parts = { dataFolder, copies, clock: machineClock, logger: silentLogger, readRegister };
    const request = { storageGroup: GROUP, copy: HOST, from: null, to };
    const told: string[] = [];
    const step = (name: CopyMoveRequest['step']) =>
      moveCopy(parts, { ...request, step: name }, (line) => told.push(line));

    await step('begin');
    // Its process still runs.
    appendFileSync(join(usual, 'packs', '2'), 'c');
    rmSync(join(usual, 'packs', '1'));
    writeFileSync(join(usual, 'packs', '3'), 'd');
    await step('finish');
    assert.match(told.at(-1) ?? '', /^100 % of .* 0 s left$/);
    const { ino } = statSync(join(to, 'packs', '3'));
    await step('finish');
    assert.equal(statSync(join(to, 'packs', '3')).ino, ino, 'what is there is not copied again');
    assert.deepEqual(ended, [2, 2]);
    const read = (name: string) => readFileSync(join(to, name), 'utf8');
    assert.deepEqual([read('packs/2'), read('packs/3'), read('log/E00.log')], ['bc', 'd', 'log']);
    assert.ok(!existsSync(join(to, 'packs', '1')));
    assert.ok(statSync(join(to, 'quarantine', 'x')).isDirectory());

    await assert.rejects(step('tidy'), { code: 'FolderInUse' });
    assert.equal(readFileSync(join(usual, 'packs', '3'), 'utf8'), 'd');
    folder = to;
    // The command was interrupted, and whoever gives it again does not know where the files were.
    const { from: _forgotten, ...again } = request;
    const tidy = () => moveCopy(parts, { ...again, step: 'tidy' }, () => undefined);
    assert.deepEqual(await tidy(), { wasLeft: true });
    assert.ok(!existsSync(usual));
    assert.equal(read('packs/3'), 'd');
    assert.deepEqual(await tidy(), { wasLeft: false });
  });
}
