/** Lints the shell scripts, which the linters of tests/checks do not read. */
import assert from 'node:assert/strict';
import { globSync, readFileSync, statSync } from 'node:fs';
import { test } from 'node:test';
import { runTool } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';

test('lint: ShellCheck: warns of nothing in any shell script', { skip: skipWithout(['shellcheck']) }, async () => {
  const scripts = globSync(['{.ci,bin,packaging}/**/*', '{src,tests,bench,scripts}/**/*.sh']).filter(
    (path) => statSync(path).isFile() && /^#!.*sh\b/.test(readFileSync(path, 'utf8')),
  );
  assert.ok(scripts.includes('bin/holdfast') && scripts.includes('.ci/run'));
  await runTool('shellcheck', '--severity=warning', ...scripts);
});
