import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { atLeast, outOfStep } from '../../scripts/bootstrap.mjs';
import { waitFor } from '../support/wait.ts';

test('bootstrap: versions: are compared as numbers, part by part', () => {
  assert.ok(atLeast('24.21.0', '24.21.0'));
  assert.ok(atLeast('26.0.0', '24.21.0'));
  assert.ok(atLeast('3.51.10', '3.51.3'));
  assert.ok(!atLeast('24.9.0', '24.21.0'));
  assert.ok(!atLeast('0', '3.51.3'));
  assert.ok(!atLeast('20.20.2', '24.21.0'));
});

const lock = {
  packages: {
    '': { version: '1.0.0' },
    'node_modules/zod': { version: '4.6.7' },
    'node_modules/knip': { version: '6.44.2', dev: true },
    'node_modules/other-platform': { version: '1.0.0', optional: true },
  },
};

test('bootstrap: an empty or older tree: is out of step with the lockfile', () => {
  assert.deepEqual(outOfStep(lock, {}, { production: false }), ['node_modules/zod', 'node_modules/knip']);
  const older = { packages: { ...lock.packages, 'node_modules/zod': { version: '4.6.6' } } };
  assert.deepEqual(outOfStep(lock, older, { production: false }), ['node_modules/zod']);
});

test('bootstrap: a tree without development packages: is enough to serve, not to test', () => {
  const serving = { packages: { 'node_modules/zod': { version: '4.6.7' } } };
  assert.deepEqual(outOfStep(lock, serving, { production: true }), []);
  assert.deepEqual(outOfStep(lock, serving, { production: false }), ['node_modules/knip']);
});

/** An npm that lists every package as installed at once, but ends only when the file `go` exists. */
const SLOW_NPM = `#!/bin/sh
mkdir -p node_modules && cp package-lock.json node_modules/.package-lock.json && echo "$1" >> calls
while [ -f calls ] && ! [ -f go ]; do sleep 0.05; done
`;

/** A clone whose first installation has begun. */
async function cloneBeingInstalled(context: TestContext) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-bootstrap-'));
  context.after(() => rmSync(root, { recursive: true }));
  const [script, callsFile] = [join(root, 'scripts', 'bootstrap.mjs'), join(root, 'calls')];
  cpSync(new URL('../../scripts/bootstrap.mjs', import.meta.url), script);
  writeFileSync(join(root, 'package-lock.json'), JSON.stringify(lock));
  writeFileSync(join(root, 'npm'), SLOW_NPM, { mode: 0o755 });
  const start = () => {
    const env = { ...process.env, PATH: `${root}:${process.env['PATH']}` };
    const child = spawn(process.execPath, [script, '--production'], { env, detached: true });
    return { child, exitCode: once(child, 'exit').then(([code]) => code) };
  };
  const first = start();
  await waitFor('npm runs', async () => (existsSync(callsFile) && readFileSync(callsFile, 'utf8')) || undefined);
  return {
    first,
    start,
    finish: () => writeFileSync(join(root, 'go'), ''),
    calls: () => readFileSync(callsFile, 'utf8'),
  };
}

test('bootstrap: a second command during the installation: waits for it, and installs nothing', async (context) => {
  const { first, start, finish, calls } = await cloneBeingInstalled(context);
  const second = start();
  const [line] = await Promise.race([once(second.child.stderr, 'data'), second.exitCode.then(() => ['ended'])]);
  assert.match(String(line), new RegExp(`Waiting for process ${first.child.pid}`));
  finish();
  assert.deepEqual([await first.exitCode, await second.exitCode, calls()], [0, 0, 'ci\n']);
});

test('bootstrap: an interrupted installation: is repeated once, although npm lists every package', async (context) => {
  const { first, start, finish, calls } = await cloneBeingInstalled(context);
  process.kill(-(first.child.pid ?? assert.fail('it has started')), 'SIGKILL');
  await first.exitCode;
  finish();
  assert.deepEqual([await start().exitCode, await start().exitCode, calls()], [0, 0, 'ci\nci\n']);
});
