/** The runbook docs/failures/stolen-node.md, on real processes under load. The tests are the steps of one story. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from 'node:tls';
import { silentLogger } from '../../src/base/logger.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { Rpc } from '../../src/base/wire/rpc.ts';
import { issueCertificate } from '../../src/platform/certificates/certificates.ts';
import { type Identity, readIdentity } from '../../src/platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../src/platform/config/cluster-files.ts';
import { loadConfig } from '../../src/platform/config/config.ts';
import { readHeartbeatRing } from '../../src/platform/config/heartbeat-keys.ts';
import { openSetting } from '../../src/platform/config/sealed-setting.ts';
import { readSecretsKeys } from '../../src/platform/config/secrets-key.ts';
import { locateEndpoint } from '../../src/platform/network/channels/endpoints.ts';
import { TlsNetwork } from '../../src/platform/network/channels/tls-network.ts';
import { machineClock } from '../../src/platform/process/machine.ts';
import { administratorRequest } from '../../src/service/formation/form-cluster.ts';
import { Caller, problemOf } from '../support/caller.ts';
import { Demo, HUB, NODES } from '../support/demo.ts';
import { Load } from '../support/load.ts';
import { holdfast, scratchFolder, untilArchived } from '../support/lost-site.ts';
import { HOLDFAST, runHoldfast } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const SEED = 1;
const STOLEN = 'mbx01-node3';
const WITNESS = 'witness1';
const ENTITLED = [...NODES, HUB];
const HOSTS = [...ENTITLED, WITNESS];
const COMMAND = 'Update-ClusterCredentials';
const WEBHOOK = 'http://127.0.0.1:1/secret-path';

const scratch = scratchFolder({ after });
const loot = { disk: join(scratch, 'disk'), admin: join(scratch, 'admin'), ca: join(scratch, 'ca') };
const archive = { store: join(scratch, 'store'), key: join(scratch, 'archive.key') };

let demo: Demo;
let load: Load;
let calm: { readonly sinceMs: number; readonly failovers: unknown };

const shell = (...words: string[]) => runHoldfast([...words, '--data', demo.folder]);
const failedChecks = async () => (await demo.cmdlet('Test-ReplicationHealth')).filter((row) => row['Error'] !== null);
const noted = (folder: string, file: 'archive' | 'transport' | 'alertSettings') =>
  JSON.parse(readFileSync(hostFiles[file](folder), 'utf8')) as Record<string, string>;

before(async () => {
  demo = await Demo.start({ users: 4, takeover: 'long', witness: 'process' });
  await demo.waitUntilHealthy();
  await demo.cmdlet('Add-ClusterNode', await demo.addHost(STOLEN));
  mkdirSync(archive.store);
  await holdfast(['Enable-Archive', '-To', archive.store, '-KeyFile', archive.key, '--data', demo.folder]);
  await demo.cmdlet('Set-TransportConfig', {
    SpamFilterController: 'http://127.0.0.1:1',
    SpamFilterPassword: 'for rspamd',
  });
  await demo.cmdlet('Set-AlertSettings', { Webhook: WEBHOOK });
  await demo.cmdlet('New-DkimKey', { Domain: 'example.test', Selector: 's1' });
  await demo.cmdlet('New-ClusterToken');
  await untilArchived(demo);
  await demo.kill(STOLEN);
  renameSync(demo.hostFolder(STOLEN), loot.disk);
  cpSync(clusterFiles.administrator(demo.folder), loot.admin, { recursive: true });
  renameSync(clusterFiles.authority(demo.folder), loot.ca);
  load = new Load(demo, SEED);
  load.start();
});
after(async () => {
  await load?.end();
  await demo?.stop();
});

/** The thief's connection. It trusts both authorities, so that only the host can refuse. */
async function connectAs(identity: Identity, endpoint: string): Promise<Rpc> {
  const known = demo.hostFolder(HUB);
  const network = new TlsNetwork({
    identity: { ...identity, ca: identity.ca + readIdentity(join(known, 'tls')).ca },
    locate: (name) => locateEndpoint(loadConfig(known), name),
    logger: silentLogger,
    onListenError: () => undefined,
  });
  return new Rpc(await network.connect(endpoint, HANG_LIMIT_MS), { clock: machineClock });
}

/** Whether the host answers a request at all, if only with a refusal. */
async function isAccepted(identity: Identity, host: string): Promise<boolean> {
  const asking = connectAs(identity, `${host}/cluster`).then((rpc) =>
    rpc.ask('ping', Buffer.from('{}'), HANG_LIMIT_MS).finally(() => rpc.channel.close('done')),
  );
  return !['Unreachable', 'ChannelClosed'].includes((await problemOf(asking)) ?? '');
}

async function statusWithToken(folder: string): Promise<number> {
  const { address, ports } = demo.description;
  const headers = { authorization: `Bearer ${readFileSync(join(folder, 'token'), 'utf8').trim()}` };
  const response = await fetch(`http://${address}:${ports.api}/api/v1/commands`, { headers });
  await response.arrayBuffer();
  return response.status;
}

async function isVerifiedBy(authorityFolder: string): Promise<boolean> {
  const { address: host, ports } = demo.description;
  const socket = connect({ host, port: ports.imaps, ca: readIdentity(authorityFolder).certificate });
  return await once(socket, 'secureConnect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

test("stolen node: a pure witness: opens the alert destination, but neither the archive's key nor any request for keys", async () => {
  const [witness, hub] = [demo.hostFolder(WITNESS), demo.hostFolder(HUB)];
  await waitFor('the witness has the alert settings', async () => noted(witness, 'alertSettings')['sealedWebhook']);
  assert.equal(openSetting(witness, noted(witness, 'alertSettings')['sealedWebhook'] ?? ''), WEBHOOK);
  assert.equal(existsSync(hostFiles.secretsKey(witness)), false);
  for (const sealed of [noted(hub, 'archive')['sealedKey'], noted(hub, 'transport')['sealedSpamPassword']]) {
    assert.notEqual(openSetting(hub, sealed ?? ''), '');
    assert.throws(() => openSetting(witness, sealed ?? ''), { code: 'KeyMissing' });
  }
  const methods = ['secrets-keys', 'stage-keys', 'follow-credentials', 'describe-host', 'seal-archive-key', 'admin'];
  for (const method of methods)
    assert.equal(await problemOf(new Caller(witness, hub).ask(NODES[0], method, {})), 'NotAllowed', method);
});

test('stolen node: still a member: the command is refused, with or without its name, and changes nothing', async () => {
  for (const words of [[STOLEN], []]) {
    const { code, stderr } = await shell(COMMAND, ...words);
    assert.equal(code, 1);
    assert.match(stderr, /evict it first with Remove-ClusterNode mbx01-node3/i);
  }
  assert.deepEqual(readIdentity(clusterFiles.administrator(demo.folder)), readIdentity(loot.admin));
  await demo.cmdlet('Remove-ClusterNode', { Identity: STOLEN });
  assert.match((await shell(COMMAND, 'mbx01-node7')).stderr, /no host called mbx01-node7 was evicted/);
  for (const host of HOSTS) assert.ok(await isAccepted(readIdentity(loot.admin), host), 'an eviction is not enough');
  assert.equal(await statusWithToken(loot.admin), 200);
});

test('stolen node: the witness is off, and the shell is killed: running it again locks the thief out, and status says what is left', async () => {
  await demo.waitUntilHealthy();
  await demo.kill(WITNESS);
  await load.untilServed();
  calm = { sinceMs: performance.now(), failovers: await demo.cmdlet('Get-FailoverHistory') };
  const thief = await connectAs(readIdentity(loot.admin), `${HUB}/cluster`);
  const killed = spawn(HOLDFAST, [COMMAND, STOLEN, '--data', demo.folder], { stdio: 'ignore' });
  const ended = once(killed, 'exit');
  await waitFor(
    'the shell has stored the new credentials',
    async () => existsSync(clusterFiles.newCredentials(demo.folder)) || undefined,
  );
  killed.kill('SIGKILL');
  await ended;

  const { code, stderr } = await shell(COMMAND, STOLEN);
  assert.equal(code, 1);
  assert.match(stderr, /hub1, mbx01-node1, mbx01-node2 refuse the old shell certificate.*Start or repair witness1/s);
  for (const host of ENTITLED) assert.equal(await isAccepted(readIdentity(loot.admin), host), false, host);
  await waitFor("the thief's open connection is closed", async () => thief.isClosed || undefined);
  assert.equal(await statusWithToken(loot.admin), 401);
  const unfinished = (await failedChecks()).find((row) => row['Check'] === 'CredentialReplacement');
  assert.match(String(unfinished?.['Error']), /unfinished.*run Update-ClusterCredentials again/);
  await assert.rejects(demo.cmdlet('New-ClusterToken'), { code: 'ReplacementUnfinished' });
  assert.deepEqual(await demo.cmdlet('Get-ClusterToken'), []);
});

test('stolen node: the witness returns: it locks the thief out by itself, and the command finishes with the list of secrets', async () => {
  await demo.startHost(WITNESS);
  await waitFor('it refuses the old certificate', async () =>
    (await isAccepted(readIdentity(loot.admin), WITNESS)) ? undefined : true,
  );
  const rows = JSON.parse(await holdfast([COMMAND, '-Format', 'Json', '--data', demo.folder])) as { Secret: string }[];
  assert.deepEqual(
    rows.map((row) => row.Secret).filter((secret) => !secret.startsWith('Password hash of')),
    [
      `Access to ${archive.store}`,
      `Key of the archive ${archive.store}`,
      'Certificates for mail clients, from the old authority',
      'DKIM key s1 of example.test',
      "Password of rspamd's controller",
      'URL of the webhook for alerts',
      "Users' password hashes and one-time code secrets",
    ],
  );
  await load.assertUndisturbed(calm.sinceMs);
  assert.deepEqual(await demo.cmdlet('Get-FailoverHistory'), calm.failovers);
  const audit = await demo.cmdlet('Search-AdminAuditLog', { Cmdlets: [COMMAND] });
  assert.ok(audit.length > 0);
  const logs = JSON.stringify(audit) + HOSTS.map((host) => demo.hostLog(host)).join();
  for (const secret of ['PRIVATE KEY', readFileSync(clusterFiles.token(demo.folder), 'utf8').trim()])
    assert.ok(!logs.includes(secret));
});

test('stolen node: afterwards: no host accepts anything on the stolen disk, and the new credentials work', async () => {
  const oldAuthority = readIdentity(loot.ca);
  const { name } = loadConfig(loot.disk).cluster;
  const forged = await issueCertificate(oldAuthority, administratorRequest(name), Date.now());
  const [oldHeartbeatKey, hub] = [readHeartbeatRing(loot.disk).current, demo.hostFolder(HUB)];
  for (const host of HOSTS) {
    for (const identity of [readIdentity(loot.admin), readIdentity(join(loot.disk, 'tls')), forged])
      assert.equal(await isAccepted(identity, host), false, host);
    assert.ok(await isAccepted(readIdentity(clusterFiles.administrator(demo.folder)), host));
    assert.deepEqual(readHeartbeatRing(demo.hostFolder(host)), { current: readHeartbeatRing(hub).current, others: [] });
  }
  assert.notEqual(readHeartbeatRing(hub).current, oldHeartbeatKey);
  assert.equal(await statusWithToken(loot.admin), 401);
  assert.equal(await statusWithToken(clusterFiles.administrator(demo.folder)), 200);
  for (const host of ENTITLED)
    assert.deepEqual(readSecretsKeys(demo.hostFolder(host)), [readSecretsKeys(hub)[0], ...readSecretsKeys(loot.disk)]);
  assert.equal(existsSync(hostFiles.secretsKey(demo.hostFolder(WITNESS))), false);
  const [{ sealedKey }, { sealedSpamPassword }, { sealedWebhook }] = [
    noted(hub, 'archive'),
    noted(hub, 'transport'),
    noted(hub, 'alertSettings'),
  ];
  for (const sealed of [sealedKey, sealedSpamPassword, sealedWebhook])
    assert.throws(() => openSetting(loot.disk, sealed ?? ''), { code: 'KeyMissing' });
  assert.equal(openSetting(hub, sealedSpamPassword ?? ''), 'for rspamd');
  assert.equal(openSetting(demo.hostFolder(WITNESS), sealedWebhook ?? ''), WEBHOOK);
  const relevant = /Credential|SharedKeys|Certificates|ClusterNetwork$|Quorum|ArchiveLag/;
  await waitFor('the checks pass', async () => {
    assert.deepEqual(
      (await failedChecks()).filter((row) => relevant.test(String(row['Check']))),
      [],
    );
    return true;
  });
});

test('stolen node: mail clients: keep their certificate until New-ExchangeCertificate', async () => {
  assert.ok(await isVerifiedBy(loot.ca));
  await demo.cmdlet('New-ExchangeCertificate');
  await waitFor(
    'the new certificate is shown',
    async () => (await isVerifiedBy(clusterFiles.authority(demo.folder))) || undefined,
  );
  assert.equal(await isVerifiedBy(loot.ca), false);
});

test('stolen node: the cluster goes on: a switchover, a new node, and no mail is lost', async () => {
  await demo.switchOver();
  await demo.cmdlet('Add-ClusterNode', await demo.addHost('mbx01-node4'));
  assert.deepEqual(readSecretsKeys(demo.hostFolder('mbx01-node4')), readSecretsKeys(demo.hostFolder(HUB)));
  // The new node has only the new heartbeat key, and the others were not restarted.
  await waitFor('the hosts hear its heartbeats, and it hears theirs', async () => {
    const caller = new Caller(demo.hostFolder(HUB), demo.hostFolder(HUB));
    const { links } = (await caller.ask('mbx01-node4', 'ping', {})) as { links: { state: string }[] };
    assert.deepEqual([...new Set(links.map(({ state }) => state))], ['up']);
    return true;
  });
  await load.assertNothingLost();
});

test('stolen node: a restore to a time before the theft: continues the archive, with keys that were never stolen', async () => {
  await untilArchived(demo);
  const site = join(scratch, 'site');
  const until = new Date(performance.timeOrigin + calm.sinceMs).toISOString();
  await holdfast(['restore-cluster', '--from', archive.store, '--key', archive.key, '--to', site, '--until', until]);
  const [node, witness] = [clusterFiles.host(site, NODES[0]), clusterFiles.host(site, WITNESS)];
  // The description at that time may still include the evicted node. With three nodes, the witness has no vote.
  const votes = readFileSync(join(hostFiles.acceptor(node), 'acceptor'), 'latin1');
  const sealedKey = /sealedKey\\":\\"([^\\]+)/.exec(votes)?.[1] ?? assert.fail('the register names the archive');
  const hub = demo.hostFolder(HUB);
  assert.equal(openSetting(node, sealedKey), openSetting(hub, noted(hub, 'archive')['sealedKey'] ?? ''));
  for (const disk of [witness, loot.disk]) assert.throws(() => openSetting(disk, sealedKey), { code: 'KeyMissing' });
});

test('stolen node: the folder admin is lost too: an access host replaces the credentials with its own certificate', async () => {
  const hub = demo.hostFolder(HUB);
  const previous = readIdentity(clusterFiles.administrator(demo.folder));
  rmSync(clusterFiles.administrator(demo.folder), { recursive: true });
  assert.match((await runHoldfast(['Get-Mailbox', '--data', hub])).stderr, /there is no administrator certificate/);
  await holdfast([COMMAND, '--data', hub]);
  assert.match(await holdfast(['Get-Mailbox', '--data', hub]), /user1@example\.test/);
  assert.equal(await isAccepted(previous, NODES[0]), false);
});
