import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { createAuthority, issueCertificate } from '../../platform/certificates/certificates.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { HostKeys } from './host-keys.ts';

const authority = await createAuthority('test', '0'.repeat(32), Date.now());
const identity = await issueCertificate(authority, { name: 'A', role: 'host', alternativeNames: [] }, Date.now());
const hosts = [
  { name: 'A', roles: ['mailbox'] },
  { name: 'hub1', roles: ['hub', 'access'] },
  { name: 'witness1', roles: ['witness'] },
];

test('host keys: a cluster that has none: a host tells its own, and that of one that can only vote when it answers; once', async () => {
  let document: RegisterDocument = {
    clusterId: '0'.repeat(32),
    version: 1,
    nodes: {},
    storageGroups: {},
    clusteredMailboxServers: {},
  };
  let isSilent = true;
  const keys = new HostKeys({
    config: { host: 'A', hosts } as unknown as HostConfig,
    identity,
    register: {
      change: async (decide) => {
        const next = decide(document);
        if (next === undefined) return { kind: 'unchanged', document };
        document = next;
        return { kind: 'changed', document };
      },
    },
    links: {
      keyShownBy: async (host) => {
        if (isSilent) throw new Problem('Unreachable', 'it is down');
        return `key of ${host}`;
      },
    },
    logger: silentLogger,
  });
  await keys.look(document);
  assert.deepEqual(Object.keys(document.keys ?? {}), ['A']);
  isSilent = false;
  await keys.look(document);
  const { version } = document;
  await keys.look(document);
  assert.deepEqual([Object.keys(document.keys ?? {}), document.version], [['A', 'witness1'], version]);
});
