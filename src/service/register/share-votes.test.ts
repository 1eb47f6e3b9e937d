/** The vote on a share, accessed through its own process as a host's service does. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '../../base/logger.ts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { acceptorPortSuite } from '../../cluster/testing/acceptor.port-suite.ts';
import { acceptorFrom } from '../../cluster/votes/acceptor.ts';
import { ShareVotes } from './share-votes.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-share-votes-'));
const shares = new ShareVotes({ clock: new ManualClock(), logger: silentLogger });
after(() => {
  shares.stop();
  rmSync(root, { recursive: true });
});

acceptorPortSuite('share, asked by a process of its own', async () => {
  // One path, because each would start a process.
  const path = join(root, 'share');
  rmSync(path, { recursive: true, force: true });
  mkdirSync(path);
  const files = () => readdirSync(path).map((name) => join(path, name));
  return {
    open: (identity) =>
      acceptorFrom('share', identity, (request) =>
        shares.ask({ name: 'share', clusterId: identity.clusterId, path, request }),
      ),
    wipe: async () => {
      for (const file of files()) rmSync(file);
    },
    damage: async () => {
      const file = files().sort().at(-1) ?? '';
      const bytes = readFileSync(file);
      const middle = bytes.length >> 1;
      bytes[middle] = (bytes[middle] ?? 0) ^ 1;
      writeFileSync(file, bytes);
    },
  };
});

test('share votes: one share blocks its process: another share still responds', async () => {
  const identity = { clusterId: 'cluster-1', incarnation: 1 };
  const peek = (path: string) =>
    shares.ask({ name: 'share', clusterId: identity.clusterId, path, request: { kind: 'peek', identity } });
  const dead = mkdtempSync(join(root, 'dead-'));
  // After a fast request the process blocks on its calls, and opening a pipe without a writer never returns.
  await peek(dead);
  await peek(dead);
  execFileSync('mkfifo', [join(dead, 'state-000000000001')]);
  peek(dead).catch(() => undefined);
  assert.equal((await peek(mkdtempSync(join(root, 'new-')))).kind, 'not-admitted');
});

test('share votes: a share has blocked its process for the hang limit: requests fail instead of queueing', async (t) => {
  const clock = new ManualClock();
  const own = new ShareVotes({ clock, logger: silentLogger });
  t.after(() => own.stop());
  const identity = { clusterId: 'cluster-1', incarnation: 1 };
  const path = mkdtempSync(join(root, 'hung-'));
  const peek = () => own.ask({ name: 'share', clusterId: 'cluster-1', path, request: { kind: 'peek', identity } });
  await peek();
  await peek();
  const pipe = join(path, 'state-000000000001');
  execFileSync('mkfifo', [pipe]);
  let isRefused = false;
  const ask = (): void =>
    void peek().catch((error: Error) => {
      isRefused ||= error.message.includes('it hangs');
    });
  ask();
  // This returns when the process has opened the pipe. It then waits for data that never comes.
  await using _writer = await open(pipe, 'w');
  // The watchdog does not count time in which the process waits for a processor, so no number of steps is sure to do.
  for (const limit = AbortSignal.timeout(HANG_LIMIT_MS); !isRefused; limit.throwIfAborted()) {
    await clock.advance(100);
    ask();
    await nextTurn();
  }
});
