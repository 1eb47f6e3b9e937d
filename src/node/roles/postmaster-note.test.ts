import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setPostmaster } from '../../cluster/register/configuration-changes.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { notePostmaster, readPostmaster } from './postmaster-note.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-postmaster-'));
after(() => rmSync(folder, { recursive: true }));

const server = {
  storageGroups: [],
  redundantMachines: [],
  autoDatabaseMountDial: 'BestAvailability',
  forcedDatabaseMountAfterHours: null,
} as const;
const nobody: RegisterDocument = {
  clusterId: 'c',
  version: 1,
  nodes: {},
  storageGroups: {},
  clusteredMailboxServers: { mbx01: server },
};

test('postmaster note: whom the register names, nobody, and a host that never looked: read as decided last', () => {
  const path = join(folder, 'postmaster');
  assert.equal(readPostmaster(path), undefined);
  const named = setPostmaster(nobody, 'mbx01', 'anna@b\u00fccher.test') ?? nobody;
  for (const [document, expected] of [
    [nobody, undefined],
    [named, 'anna@b\u00fccher.test'],
    [setPostmaster(named, 'mbx01', undefined) ?? named, undefined],
  ] as const) {
    notePostmaster(path, document);
    assert.equal(readPostmaster(path), expected);
  }
});
