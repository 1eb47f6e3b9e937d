/**
 * Four nodes in two racks, under load: storage groups, mailboxes and a lost node's copies find their places.
 * The register is in etcd where that is installed.
 */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { Demo, STORAGE_GROUP } from '../support/demo.ts';
import { BASE_DN, baseEntries, DirectoryServer, personEntry, READER } from '../support/directory-server.ts';
import { withoutEtcd } from '../support/etcd.ts';
import { Load } from '../support/load.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const [FIRST, SECOND, THIRD, FOURTH] = [1, 2, 3, 4].map((number) => `mbx01-node${number}`) as [
  string,
  string,
  string,
  string,
];
const demo = await Demo.start({ users: 2, nodes: 4, witness: withoutEtcd === false ? 'etcd' : 'share' });
after(() => demo.stop());
await demo.waitUntilHealthy(4);

const groupOf = async (identity: string) => (await demo.cmdlet('Get-StorageGroup', { Identity: identity }))[0]!;
const placeOf = async (address: string) =>
  (await demo.cmdlet('Get-Mailbox', { Identity: address }))[0]?.['StorageGroup'];
const configOf = (host: string): string => join(demo.hostFolder(host), 'holdfast.yaml');
const untilInSync = (identity: string, copies: readonly string[]) =>
  waitFor(`${identity} is in sync on ${copies.join()}`, async () => {
    const { InSyncCopies: inSync, MissingCopies: missing } = await groupOf(identity);
    return (missing === 0 && String((inSync as string[]).toSorted()) === String(copies)) || undefined;
  });

test('placement: racks by command and by holdfast.yaml: a new storage group is in both, and takes a new domain', async () => {
  for (const [node, rack] of [
    [FIRST, 'A'],
    [SECOND, 'B'],
    [THIRD, 'A'],
  ])
    await demo.cmdlet('Set-ClusterNode', { Identity: node, Rack: rack });
  await demo.stopHost(FOURTH);
  appendFileSync(configOf(FOURTH), 'location: { rack: B }\n');
  await demo.startHost(FOURTH);
  await waitFor('the cluster has the edit, and the files have the commands', async () => {
    const [node] = await demo.cmdlet('Get-ClusterNode', { Identity: FOURTH });
    return (node?.['Rack'] === 'B' && readFileSync(configOf(THIRD), 'utf8').includes('rack: A')) || undefined;
  });
  for (const node of [THIRD, FOURTH])
    await demo.cmdlet('Disable-StorageGroupCopy', { Identity: STORAGE_GROUP, StandbyMachine: node });
  await assert.rejects(demo.cmdlet('New-StorageGroup', { Identity: 'Sales', Copies: 5 }), { code: 'TooFewNodes' });
  await demo.cmdlet('New-StorageGroup', { Identity: 'Sales', Copies: 2 });
  await untilInSync('Sales', [THIRD, FOURTH]);

  await demo.cmdlet('Add-AcceptedDomain', { DomainName: 'sales.test' });
  await demo.cmdlet('New-Mailbox', { FromCsv: 'EmailAddress\nanna@sales.test\nbo@example.test\n' });
  await demo.cmdlet('New-Mailbox', { Identity: 'info@sales.test', Shared: true });
  const places = await Promise.all(['anna@sales.test', 'info@sales.test', 'bo@example.test'].map(placeOf));
  assert.deepEqual(places, ['mbx01\\Sales', 'mbx01\\Sales', STORAGE_GROUP]);
});

test('placement: people of the directory join their domain with their first mail', {
  skip: skipWithout(['slapd']),
}, async (t) => {
  const addresses = ['cy@sales.test', 'dee@sales.test', 'eli@example.test', 'fay@example.test'];
  const directory = await DirectoryServer.start([
    ...baseEntries(),
    ...addresses.map((mail) => personEntry(mail.split('@')[0]!, { mail })),
  ]);
  t.after(() => directory.stop());
  const login = { User: READER.user, Password: READER.password, CertificateAuthority: directory.authority };
  await demo.cmdlet('Set-LdapDirectory', { Servers: [directory.tlsUrl], BaseDN: BASE_DN, ...login });
  const { ports, address } = demo.description;
  await waitFor('their mail is taken', async () => {
    const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
    const message = Buffer.from('From: x@outside.test\r\nSubject: welcome\r\n\r\nhello\r\n');
    const outcomes = await client.send({ sender: 'x@outside.test', recipients: addresses }, message);
    client.close();
    return outcomes.every((outcome) => outcome === 'acknowledged') || undefined;
  });
  assert.deepEqual(await Promise.all(addresses.map(placeOf)), [
    'mbx01\\Sales',
    'mbx01\\Sales',
    STORAGE_GROUP,
    STORAGE_GROUP,
  ]);
  await demo.cmdlet('Remove-LdapDirectory');
});

test('placement: a node dies and is evicted under load: its copies are made elsewhere, also in sync-strict, and can serve', async (t) => {
  await demo.cmdlet('Set-StorageGroup', { Identity: 'Sales', ReplicationMode: 'sync-strict', Copies: 3 });
  await untilInSync('Sales', [FIRST, THIRD, FOURTH]);
  const load = new Load(demo, 1);
  t.after(() => load.end());
  load.start();
  const someMail = (before = load.history.messages.length) =>
    waitFor('mail comes in', async () => load.history.messages.length >= before + 20 || undefined);
  await someMail();

  await demo.kill(FIRST);
  await waitFor(
    'the second node serves',
    async () => (await groupOf(STORAGE_GROUP))['ActiveCopy'] === SECOND || undefined,
  );
  await someMail();
  await demo.cmdlet('Remove-ClusterNode', { Identity: FIRST });
  await untilInSync(STORAGE_GROUP, [SECOND, THIRD]);
  await untilInSync('Sales', [SECOND, THIRD, FOURTH]);

  await demo.kill(SECOND);
  await waitFor('the new copy serves', async () => (await groupOf(STORAGE_GROUP))['ActiveCopy'] === THIRD || undefined);
  await someMail();
  await load.assertNothingLost();
});
