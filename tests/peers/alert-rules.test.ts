/** The alert rules that are shipped, as Prometheus evaluates them. The stories are in alert-rules.yaml. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { skipWithout } from '../support/skip-without.ts';

test('alert rules: archive and backup: each fires when its check has failed for long, and only once', {
  skip: skipWithout(['promtool']),
}, () => {
  const stories = join(import.meta.dirname, 'alert-rules.yaml');
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', stories], { encoding: 'utf8' });
  assert.equal(status, 0, stdout + stderr);
});
