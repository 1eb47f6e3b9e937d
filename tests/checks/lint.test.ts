/** The linters and the formatter. Shell scripts need a third-party program: see peers/shellcheck.test.ts. */
import { test } from 'node:test';
import { runTool } from '../support/program.ts';

test('lint: oxlint: finds no floating promise or other mistake', async () => {
  await runTool('oxlint', '--type-aware', '--deny-warnings', 'src', 'tests', 'bench', 'scripts');
});

test('lint: Biome: finds no mistake and no unformatted file', async () => {
  await runTool('biome', 'check', '--error-on-warnings', '.');
});

test('lint: knip: finds no unused file, export or dependency', async () => {
  await runTool('knip');
});
