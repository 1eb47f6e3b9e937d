import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type HostConfig, networkErrors, parseConfig } from '../../platform/config/config.ts';
import { editsOf, startOf } from './config-edits.ts';

const agreed: HostConfig = parseConfig(
  `
format: 1
cluster: { id: 0123456789abcdef0123456789abcdef, name: demo }
host: node1
hosts:
  - { name: node1, roles: [mailbox], address: 192.0.2.1, clusterPort: 3343, copyPorts: { First: 3344 } }
  - { name: node2, roles: [mailbox], address: 192.0.2.2, clusterPort: 3343, copyPorts: { First: 3344 } }
  - { name: hub1, roles: [hub, access], address: 192.0.2.9, clusterPort: 3343, copyPorts: {} }
networks:
  - { name: Private, role: private, priority: 1, prefixLength: 24, addresses: { node1: 10.0.0.1, node2: 10.0.0.2 } }
  - name: Public
    role: mixed
    priority: 2
    prefixLength: 24
    addresses: { node1: 192.0.2.1, node2: 192.0.2.2, hub1: 192.0.2.9 }
witness: { share: /mnt/witness }
clusteredMailboxServer: { name: mbx01, storageGroups: [First] }
acceptedDomains: [example.test, bücher.test]
allowPlaintextLogin: false
`,
  'holdfast.yaml',
);

/** As somebody has changed it by hand. */
function edited(change: (config: HostConfig) => void): HostConfig {
  const written = structuredClone(agreed);
  change(written);
  return written;
}

/** As it stands in a file: what is undefined is not there. */
function startWith(written: HostConfig): unknown {
  return JSON.parse(JSON.stringify(startOf(agreed, written)));
}

function linesFor(change: (config: HostConfig) => void): readonly string[] {
  const written = edited(change);
  return editsOf(startOf(agreed, written).config, written).map(({ line }) => line);
}

const kinds: readonly (readonly [string, (config: HostConfig) => void, readonly string[]])[] = [
  ['nothing', () => undefined, []],
  ['a domain in its other form', (config) => config.acceptedDomains.splice(1, 1, 'xn--bcher-kva.test'), []],
  [
    'another domain',
    (config) => config.acceptedDomains.splice(1, 1, 'example.org'),
    ['Add-AcceptedDomain example.org', 'Remove-AcceptedDomain ' + "'bücher.test'"],
  ],
  [
    'the heartbeats and the priorities of two networks',
    ({ networks = [] }) => {
      Object.assign(networks[0] ?? {}, { priority: 2, heartbeat: { intervalMs: 1_000, toleratedMissed: 8 } });
      Object.assign(networks[1] ?? {}, { priority: 1 });
    },
    ['Set-ClusterNetwork Private -Priority 2 -HeartbeatIntervalMs 1000', 'Set-ClusterNetwork Public -Priority 1'],
  ],
  [
    'storage groups',
    (config) => {
      config.clusteredMailboxServer.storageGroups = ['Second Storage Group'];
    },
    ["New-StorageGroup 'Second Storage Group'", 'Remove-StorageGroup First'],
  ],
  [
    'the name of the server',
    (config) => {
      config.clusteredMailboxServer.name = 'post';
    },
    ['Set-MailboxServer mbx01 -Name post'],
  ],
  [
    'the witness',
    (config) => {
      config.witness = { host: 'w1' };
    },
    ['Set-ClusterQuorum -WitnessHost w1'],
  ],
  [
    'no witness',
    (config) => {
      config.witness = undefined;
    },
    ['Set-ClusterQuorum -NodeMajority'],
  ],
  [
    'a quorum disk',
    (config) => {
      Object.assign(config, { witness: undefined, quorumDisk: '/mnt/quorum' });
    },
    ['Set-ClusterQuorum -QuorumDisk /mnt/quorum'],
  ],
];

for (const [what, change, lines] of kinds) {
  test(`edited configuration: ${what}: becomes commands, and until they are done the host goes by what was agreed on`, () => {
    assert.deepEqual(linesFor(change), lines);
    assert.deepEqual(startWith(edited(change)), { config: agreed, refused: [] });
  });
}

test('edited configuration: where hosts are, the main domain and what is the host’s own: counts at once', () => {
  const written = edited((config) => {
    Object.assign(config.hosts[1] ?? {}, { address: '192.0.2.22' });
    for (const network of config.networks ?? []) network.addresses['node2'] = `${network.addresses['node2']}2`;
    config.acceptedDomains.reverse();
    config.allowPlaintextLogin = true;
  });
  assert.deepEqual(startWith(written), { config: written, refused: [] });
  assert.deepEqual(editsOf(written, written), []);
});

test('edited configuration: the line of a node is gone: it stays a node, and can be reached', () => {
  const written = edited((config) => {
    config.hosts.splice(1, 1);
    for (const { addresses } of config.networks ?? []) delete addresses['node2'];
  });
  const { config, refused } = startOf(agreed, written);
  assert.deepEqual(config.hosts.map(({ name }) => name).toSorted(), ['hub1', 'node1', 'node2']);
  assert.deepEqual(config.networks, agreed.networks);
  assert.match(refused.join(), /Remove-ClusterNode node2/);
  const withoutHub = edited(({ hosts, networks }) => {
    hosts.pop();
    delete networks?.[1]?.addresses['hub1'];
  });
  assert.deepEqual(startWith(withoutHub), { config: withoutHub, refused: [] }, 'no command takes a hub out');
});

test('edited configuration: a copy loses its port by command only', () => {
  const written = edited(({ hosts }) => Object.assign(hosts[0] ?? {}, { copyPorts: {} }));
  assert.deepEqual(startOf(agreed, written).config.hosts, agreed.hosts);
});

test('edited configuration: networks that are unfit: the earlier ones hold, and the reason is said', () => {
  const written = edited(({ networks = [] }) => Object.assign(networks[0] ?? {}, { priority: 2, prefixLength: 0 }));
  assert.notDeepEqual(networkErrors(written), []);
  const { config, refused } = startOf(agreed, written);
  assert.deepEqual([config.hosts, config.networks], [agreed.hosts, agreed.networks]);
  assert.match(refused.join(), /both have priority 2/);
  assert.deepEqual(editsOf(config, written), []);
});

test('edited configuration: a further network that takes the priority of another one: both as they are written', () => {
  const written = edited(({ networks = [] }) => {
    const addresses = { node1: '10.0.1.1', node2: '10.0.1.2' };
    const heartbeat = { intervalMs: 250, toleratedMissed: 8 };
    Object.assign(networks[0] ?? {}, { priority: 3 });
    networks.push({ name: 'Log', role: 'private', priority: 1, prefixLength: 24, heartbeat, addresses });
  });
  assert.deepEqual(startWith(written), { config: written, refused: [] });
});
