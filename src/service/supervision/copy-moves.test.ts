/** The real command on real files, while the command or its host dies. The command is not run again. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { execute } from '../../admin/registry.ts';
import { FakeCluster, GROUP } from '../../admin/testing/fake-cluster.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { resumeCopy, suspendCopy } from '../../cluster/register/configuration/configuration-changes.ts';
import { traitsOf } from '../../cluster/register/register-document.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { ABANDONED_AFTER_MS, CopyMoves } from './copy-moves.ts';
import type { CopyMoveRequest } from './move-copy-files.ts';

const NODE = 'mbx01-node2';
const DIED = 'it died';
/** prepare, begin, suspend, on the way, finish, there, tidy, resume */
const STEPS = 8;
const BEFORE_FINISH = 4;

const root = mkdtempSync(join(tmpdir(), 'holdfast-moves-'));
after(() => rmSync(root, { recursive: true }));

class Story extends FakeCluster {
  readonly clock = new ManualClock();
  readonly dataFolder = mkdtempSync(join(root, 'host-'));
  readonly from = hostFiles.copy(this.dataFolder, GROUP);
  readonly to = `${this.dataFolder}-disk2`;
  moves = this.startHost();
  /** Before each step of the command, by its number. */
  onStep: (step: number) => unknown = () => undefined;
  #steps = 0;

  constructor() {
    super();
    for (const folder of ['log', 'packs']) mkdirSync(join(this.from, folder), { recursive: true });
    writeFileSync(join(this.from, 'packs', '1'), 'mail');
  }

  startHost(): CopyMoves {
    return new CopyMoves({
      host: NODE,
      dataFolder: this.dataFolder,
      copies: { whenEnded: async () => undefined },
      clock: this.clock,
      logger: silentLogger,
      readRegister: () => this.register(),
      changeRegister: (change) => super.changeRegister(change),
      resume: () => super.changeRegister((document) => resumeCopy(document, GROUP, NODE)),
    });
  }

  override async changeRegister(change: Parameters<FakeCluster['changeRegister']>[0]): Promise<boolean> {
    await this.onStep(this.#steps++);
    return await super.changeRegister(change);
  }

  override async answerHost(_host: string, method: string, body: object): Promise<unknown> {
    await this.onStep(this.#steps++);
    if (method === 'move-copy') return await this.moves.run(body as CopyMoveRequest, () => undefined);
    if (method === 'prepare-copy') mkdirSync(this.to, { recursive: true });
    const { comment = '' } = body as { comment?: string };
    if (method === 'suspend-copy') await super.changeRegister((each) => suspendCopy(each, GROUP, NODE, comment));
    if (method === 'resume-copy') await super.changeRegister((each) => resumeCopy(each, GROUP, NODE));
    return { folder: this.to };
  }

  move(): Promise<unknown> {
    const parameters = { Identity: GROUP, Server: NODE, LogFolderPath: this.to };
    return execute(this, { command: 'Move-StorageGroupPath', parameters }, 'Server Administrator');
  }

  async dieAt(deathAt: number): Promise<void> {
    this.onStep = (step) => step >= deathAt && Promise.reject(new Error(DIED));
    await assert.rejects(this.move(), { message: DIED });
  }

  async pass(ms = ABANDONED_AFTER_MS): Promise<void> {
    await this.moves.seen(this.document());
    await this.clock.advance(ms);
    await this.moves.seen(this.document());
  }

  /** The copy may run, its mail is where the register says, and nothing is anywhere else. */
  assertAt(place: 'from' | 'to'): void {
    assert.deepEqual(
      [traitsOf(this.group, NODE), this.group.suspended],
      [place === 'to' ? { folder: this.to } : {}, {}],
    );
    assert.equal(readFileSync(join(this[place], 'packs', '1'), 'utf8'), 'mail');
    const other = place === 'to' ? this.from : this.to;
    assert.deepEqual(existsSync(other) ? readdirSync(other) : [], []);
    assert.ok(!existsSync(hostFiles.moving(this.dataFolder)));
  }
}

for (const who of ['the command', 'the host of the copy']) {
  test(`copy moves: ${who} dies before any step: the host takes it back or finishes it`, async () => {
    for (let deathAt = 0; deathAt < STEPS; deathAt++) {
      const story = new Story();
      await story.dieAt(deathAt);
      // As `begin` leaves it on another disk.
      if (deathAt > 1 && deathAt <= BEFORE_FINISH) mkdirSync(join(story.to, 'packs'));
      if (who !== 'the command') story.moves = story.startHost();
      await story.pass();
      story.assertAt(deathAt < BEFORE_FINISH ? 'from' : 'to');
    }
  });
}

test('copy moves: a command takes its time, within the bound: it is left alone', async () => {
  const story = new Story();
  const seen: unknown[] = [];
  story.onStep = async (step) => {
    if (step !== BEFORE_FINISH) return;
    await story.pass(ABANDONED_AFTER_MS - 1);
    seen.push(traitsOf(story.group, NODE));
  };
  await story.move();
  assert.deepEqual(seen, [{ movingTo: story.to }]);
  story.assertAt('to');
});

test('copy moves: a command stands still before any step, and goes on when the host has ended the move: no file is lost', async () => {
  for (let lateAt = 0; lateAt < STEPS; lateAt++) {
    const story = new Story();
    story.onStep = (step) => step === lateAt && story.pass();
    await story.move();
    story.assertAt('to');
  }
});

test('copy moves: the new disk is not there after a restart: taken back, and the command that goes on says so', async () => {
  const story = new Story();
  story.onStep = async (step) => {
    if (step !== BEFORE_FINISH + 1) return;
    rmSync(story.to, { recursive: true });
    story.moves = story.startHost();
    await story.pass();
  };
  await assert.rejects(story.move(), { message: /has rolled the move back/ });
  story.assertAt('from');
});

test('copy moves: the old disk is not there after a restart: no empty folder is moved in its place', async () => {
  const story = new Story();
  await story.dieAt(BEFORE_FINISH + 1);
  rmSync(story.from, { recursive: true });
  story.moves = story.startHost();
  await story.pass();
  assert.deepEqual([traitsOf(story.group, NODE), story.group.suspended], [{}, {}]);
  assert.equal(readFileSync(join(story.to, 'packs', '1'), 'utf8'), 'mail', 'they may be the last ones');
});

test('copy moves: an earlier version has begun it, and left no note: finished all the same', async () => {
  const story = new Story();
  await story.dieAt(BEFORE_FINISH);
  rmSync(hostFiles.moving(story.dataFolder));
  story.moves = story.startHost();
  await story.pass();
  story.assertAt('to');
});
