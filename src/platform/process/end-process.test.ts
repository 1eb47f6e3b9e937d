/** How a real process ends when its threads or its last writes are blocked. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { tellsEffort } from './thread-effort.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-end-process-'));
after(() => rmSync(folder, { recursive: true }));
/** Opening a pipe without a writer never returns. */
const pipe = join(folder, 'pipe');
execFileSync('mkfifo', [pipe]);

const skip = !tellsEffort && 'needs Linux';

function endAfter(statements: string, variables: NodeJS.ProcessEnv = {}) {
  const program = `
    import fs from 'node:fs';
    import { endProcess } from ${JSON.stringify(import.meta.resolve('./end-process.ts'))};
    const pipe = ${JSON.stringify(pipe)};
    ${statements};
    endProcess(3);`;
  const env = { PATH: process.env['PATH'], ...variables };
  const options = { encoding: 'utf8', timeout: HANG_LIMIT_MS, cwd: folder, env } as const;
  const { status, signal, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], options);
  return { ended: status ?? signal, stderr };
}

test('end process: another thread never finishes: the exit listeners run once, and the exit code is kept', () => {
  const statements = `fs.open(pipe, () => {}); process.on('exit', (code) => fs.writeSync(2, 'exit ' + code))`;
  assert.deepEqual(endAfter(statements), { ended: 3, stderr: 'exit 3' });
});

test('end process: an exit listener is blocked: the process is killed', { skip }, () => {
  assert.equal(endAfter(`process.on('exit', () => fs.openSync(pipe))`).ended, 'SIGKILL');
});

test('end process: the exit needs a processor for more than a second: the exit code is kept', { skip }, () => {
  const statements = `process.on('exit', () => { for (const end = Date.now() + 1_500; Date.now() < end; ); })`;
  assert.equal(endAfter(statements).ended, 3);
});

for (const [what, variables, files] of [
  ['the compile cache', { NODE_COMPILE_CACHE: 'compiled' }, 'compiled/*/*'],
  ['a CPU profile', { NODE_OPTIONS: '--cpu-prof' }, '*.cpuprofile'],
] as const) {
  test(`end process: ${what} is requested: it is written, as in Node's own exit`, () => {
    endAfter('', variables);
    assert.notDeepEqual(globSync(files, { cwd: folder }), []);
  });
}
