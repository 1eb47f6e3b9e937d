import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { defaultTransportSettings } from '../../settings/transport-settings.ts';
import { notedSettings, noteSettings } from './settings-note.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-transport-'));
after(() => rmSync(root, { recursive: true }));

test('settings of the front ends: as by default until the register says otherwise, and learned while a hub runs', () => {
  const path = join(root, 'transport.json');
  let nowMs = 0;
  const settings = notedSettings(path, defaultTransportSettings, { monotonicMs: () => nowMs });
  assert.deepEqual(settings(), defaultTransportSettings);
  noteSettings(path, { maxDumpsterBytes: 5 });
  assert.deepEqual(settings(), defaultTransportSettings, 'it is asked for with every message');
  nowMs += 1_000;
  assert.deepEqual(settings(), { ...defaultTransportSettings, maxDumpsterBytes: 5 });
  noteSettings(path, undefined);
  nowMs += 1_000;
  assert.deepEqual(settings(), defaultTransportSettings);
});
