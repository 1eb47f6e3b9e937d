/** The tools of hangs.c, compiled for one test. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';

const SOURCE = fileURLToPath(new URL('./hangs.c', import.meta.url));

/** `hold`: the program. `slow`: the library. */
export function compileHangs(t: TestContext): { folder: string; hold: string; slow: string } {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-hangs-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [hold, slow] = [join(folder, 'hold'), join(folder, 'slow.so')];
  const compile = (...words: string[]) => execFileSync('gcc', ['-O2', '-Wall', '-Werror', ...words, SOURCE]);
  compile('-o', hold);
  compile('-shared', '-fPIC', '-o', slow);
  return { folder, hold, slow };
}
