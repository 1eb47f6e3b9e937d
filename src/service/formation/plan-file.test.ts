import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { configurationsOf } from './cluster-specification.ts';
import { formClusterIn, foundingOf } from './form-cluster.ts';
import { readPlan } from './plan-file.ts';

const root = mkdtempSync(join(tmpdir(), 'holdfast-plan-'));
after(() => rmSync(root, { recursive: true }));

const clean = `
cluster: corp
server: mbx01
mode: async
acceptedDomains: [example.test]
hosts:
  - { name: node1, roles: [mailbox], address: 192.0.2.1 }
  - { name: node2, roles: [mailbox], address: 192.0.2.2 }
  - { name: hub1, roles: [hub, access, witness], address: 192.0.2.3 }
networks:
  - { name: Office, role: mixed, priority: 1, prefixLength: 24, addresses: { node1: 192.0.2.1, node2: 192.0.2.2, hub1: 192.0.2.3 } }
witness: { host: hub1 }
basePort: 2000
allowPlaintextLogin: true
`;

function planOf(text: string) {
  const path = join(root, 'plan.yaml');
  writeFileSync(path, text);
  return readPlan(path);
}

test('plan: as people write it: numbers in quotes, words in any letter case, one word for a list: the same plan', () => {
  const written = clean
    .replace('mode: async', 'mode: Async')
    .replaceAll('roles: [mailbox]', 'roles: Mailbox')
    .replace('[hub, access, witness]', '"Hub, Access, Witness"')
    .replace('role: mixed', 'role: Mixed')
    .replace('prefixLength: 24', 'prefixLength: "24"')
    .replace('basePort: 2000', "basePort: '2000'")
    .replace('allowPlaintextLogin: true', 'allowPlaintextLogin: yes');
  assert.deepEqual(planOf(written), planOf(clean));
});

test('plan: a network has a name in any script, composed or not', () => {
  for (const name of ['Büro', 'Bu\u0308ro', '内部', 'Réseau 2']) {
    assert.equal(planOf(clean.replace('Office', name)).networks?.[0]?.name, name.normalize());
  }
  assert.throws(() => planOf(clean.replace('Office', '"-x"')), /a network name: letters, digits, spaces and hyphens/);
});

test('plan: a file that cannot be read: one sentence with the file, the cause and what to do', () => {
  assert.throws(() => planOf(''), {
    code: 'PlanInvalid',
    message: /^Cannot use the plan \S+plan\.yaml: it is empty\. Correct it/,
  });
  assert.throws(() => planOf(clean.replace('roles: [mailbox]', 'roles: [mailbx]')), /hosts\.0\.roles/);
});

test('plan: an address that moves: one or several; one that a machine has, or that leads to no front end, is refused', () => {
  const frontEnds = clean.replaceAll('roles: [mailbox]', 'roles: [mailbox, hub, access]');
  assert.deepEqual(planOf(`${frontEnds}address: 192.0.2.20/24\n`).addresses, ['192.0.2.20/24']);
  assert.deepEqual(planOf(`${frontEnds}address: [192.0.2.20, "2001:db8::20"]\n`).addresses, [
    '192.0.2.20',
    '2001:db8::20',
  ]);
  assert.throws(() => planOf(`${frontEnds}address: 192.0.2.2\n`), /address: 192\.0\.2\.2 is node2's own/);
  assert.throws(
    () => planOf(`${frontEnds}address: mail.example.org\n`),
    /an address is expected, such as 192\.0\.2\.20/,
  );
  assert.throws(() => planOf(`${clean}address: 192.0.2.20\n`), /Give them the roles hub and access/);
});

test('plan: one address for two hosts, a witness without its kind, a domain with a space: each says what to write', () => {
  const twice = clean.replace('address: 192.0.2.2 }', 'address: 192.0.2.1 }');
  assert.throws(() => planOf(twice), /node1 and node2 both have the address 192\.0\.2\.1/);
  assert.throws(() => planOf(clean.replace('{ host: hub1 }', 'hub1')), /witness: write \{ host: hub1 \}/);
  assert.throws(() => planOf(clean.replace('{ host: hub1 }', '/mnt/w')), /witness: write \{ share: \/mnt\/w \}/);
  assert.throws(() => planOf(clean.replace('[example.test]', '["example test"]')), /a domain is expected/);
});

test('plan: addresses that cannot be, or that two have: refused with the field and what to do, on every network', () => {
  const frontEnds = clean.replaceAll('roles: [mailbox]', 'roles: [mailbox, hub, access]');
  const refused: readonly (readonly [text: string, message: RegExp])[] = [
    ...['192.0.2.300', '192.0.2.2/24', '192.0.2.2:25', 'node 2', '""'].map(
      (written) => [clean.replace('address: 192.0.2.2 }', `address: ${written} }`), /hosts\.1\.address: /] as const,
    ),
    [
      clean.replace('node2: 192.0.2.2', 'node2: 192.0.2.1'),
      /networks: Office: node1 and node2 both have .*192\.0\.2\.1/,
    ],
    [
      `${frontEnds}address: [192.0.2.20, 192.0.2.20/24]\n`,
      /address: 192\.0\.2\.20\/24 is listed twice\. Write it once/,
    ],
    [`${frontEnds}address: 192.0.2.255\n`, /address: 192\.0\.2\.255 means the whole subnet of Office/],
    [`${frontEnds.replaceAll(': 192.0.2.1,', ': 192.0.2.9,')}address: 192.0.2.9\n`, /192\.0\.2\.9 is node1's own/],
  ];
  for (const [text, message] of refused) assert.throws(() => planOf(text), { code: 'PlanInvalid', message });
  assert.equal(planOf(clean.replace('address: 192.0.2.2 }', 'address: node2.example.test }')).hosts.length, 3);
});

test('plan: a second disk, a standby copy, shared storage: taken; what does not go together is refused', () => {
  const given = (host: string, field: string) => clean.replace(`name: ${host},`, `name: ${host}, ${field},`);
  const shared = 'sharedStorage: { folder: /mnt/mail }';
  assert.equal(planOf(given('node1', 'secondDisk: /disk2')).hosts[0]?.secondDisk, '/disk2');
  const late = given('node2', 'standby: { replayLag: 1h }');
  assert.deepEqual(planOf(late).hosts[1]?.standby, { replayLagMs: 3_600_000, truncationLagMs: 0 });
  assert.deepEqual(planOf(clean + shared).sharedStorage, { folder: '/mnt/mail' });
  assert.throws(() => planOf(given('node1', 'secondDisk: disk2')), /an absolute path/);
  assert.throws(() => planOf(given('node2', 'standby: { replayLag: 8d }')), /up to 7 days/);
  assert.throws(() => planOf(given('node1', 'standby: {}')), /Put a host without standby copies before it/);
  assert.throws(() => planOf(late + shared), /node2 has copies of its own beside sharedStorage/);
});

test('plan: a quorum disk: every host names it, and it has the vote; missing, relative or beside a witness: refused', async () => {
  const disk = mkdtempSync(join(root, 'quorum-'));
  const withDisk = (path: string) =>
    planOf(clean.replace(', witness]', ']').replace('witness: { host: hub1 }', `quorumDisk: ${path}`));
  const folder = mkdtempSync(join(root, 'corp-'));
  await formClusterIn(folder, withDisk(disk));
  assert.deepEqual(
    configurationsOf(folder, withDisk(disk), '').map(({ quorumDisk }) => quorumDisk),
    [disk, disk, disk],
  );
  assert.notDeepEqual(readdirSync(disk), []);
  assert.throws(() => withDisk(join(disk, 'none')), /quorumDisk: .* is not a directory here/);
  assert.throws(() => withDisk('quorum'), /an absolute path/);
  assert.throws(() => planOf(`${clean}quorumDisk: ${disk}`), /Leave one of the two out/);
});

test('plan: nodes with a site and a rack: the register has them; a hub has none', () => {
  const located = (host: string, location: string) =>
    planOf(clean.replace(`name: ${host},`, `name: ${host}, location: ${location},`));
  const { document } = foundingOf(root, located('node2', '{ site: Berlin, rack: 12 }'));
  assert.deepEqual(document.locations, { node2: { site: 'Berlin', rack: '12' } });
  assert.throws(() => located('hub1', '{ rack: A }'), /hub1 has a location, and only nodes have one/);
  assert.throws(() => located('node1', '{ rack: none }'), /leave it out for none/);
});

function planWith(nodes: number, rest: string): string {
  const hosts = Array.from(
    { length: nodes },
    (_, index) => `{ name: n${index}, roles: [mailbox], address: 192.0.2.${index + 1} }`,
  );
  return `cluster: corp\nserver: mbx01\nacceptedDomains: [example.test]\nhosts: [${hosts.join(', ')}]\n${rest}`;
}

const inEtcd = 'witness: { etcd: { endpoints: ["https://etcd1.example.test:2379"] } }\n';

test('plan: 64 nodes in etcd, with two storage groups each: all serve and hold as many, with different partners', () => {
  const names = Array.from({ length: 128 }, (_, index) => `g${index}`);
  const { document, configurations } = foundingOf(
    root,
    planOf(planWith(64, `${inEtcd}copies: 2\nstorageGroups: [${names.join()}]`)),
  );
  const groups = Object.values(document.storageGroups);
  for (const { host, hosts, witness } of configurations) {
    const served = groups.filter(({ active }) => active === host);
    assert.equal(new Set(served.map(({ copies }) => copies[1])).size, 2);
    assert.equal(Object.keys(hosts.find(({ name }) => name === host)?.copyPorts ?? {}).length, 4);
    assert.deepEqual(witness, { etcd: { endpoints: ['https://etcd1.example.test:2379'], prefix: '/holdfast/' } });
  }
  assert.ok(groups.every(({ copies }) => copies.length === 2));
});

test('plan: etcd or copies that cannot be: refused with the field and what to do', () => {
  const refused: readonly (readonly [text: string, message: RegExp])[] = [
    [planWith(2, 'witness: etcd'), /witness: write \{ etcd: \{ endpoints: /],
    [planWith(2, inEtcd.replace('endpoints', 'endpoint')), /etcd\.endpoints: it is missing/],
    [planWith(2, inEtcd.replace('https://', '')), /witness\.etcd: URL 1 of etcd is not like/],
    [planWith(2, inEtcd.replace(']', '], user: mail')), /needs a user and a password file/],
    [planWith(2, `${inEtcd}quorumDisk: ${root}`), /Leave one of the two out/],
    [planWith(65, inEtcd), /hosts: at most 64/],
    [planWith(17, inEtcd), /each storage group would have 17 copies\. Write copies: 2/],
    [planWith(2, `${inEtcd}copies: 3`), /3 copies need as many nodes, and there are 2/],
    [planWith(2, `${inEtcd}copies: 2\nsharedStorage: { folder: /mnt/mail }`), /copies: with sharedStorage/],
  ];
  for (const [text, message] of refused) assert.throws(() => planOf(text), { code: 'PlanInvalid', message });
});

test('plan: two copies, and nodes in two racks: each storage group is in both, and all nodes hold as many', () => {
  const racked = planWith(4, `${inEtcd}copies: 2\nstorageGroups: [a, b, c, d, e, f, g, h]`).replace(
    /name: n(\d),/g,
    (host, number) => `${host} location: { rack: r${number >> 1} },`,
  );
  const copies = Object.values(foundingOf(root, planOf(racked)).document.storageGroups).map((group) => group.copies);
  assert.ok(copies.every((two) => two.filter((node) => node < 'n2').length === 1));
  assert.deepEqual(
    Object.values(Object.groupBy(copies.flat(), String)).map((held) => held?.length),
    [4, 4, 4, 4],
  );
});
