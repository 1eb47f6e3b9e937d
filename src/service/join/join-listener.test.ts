import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import * as v from 'valibot';
import { joinTokenId, sealAuthority } from '../../admin/security/sealed-authority.ts';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { stallProofClock } from '../../base/testing/stall-proof-clock.ts';
import { HOUR_MS } from '../../base/units.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { requestKey } from '../../platform/certificates/certificates.ts';
import { readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { readSecretsKeys } from '../../platform/config/secrets-key.ts';
import { formClusterIn } from '../formation/form-cluster.ts';
import { JoinListener } from './join-listener.ts';
import { certifiedSchema, type JoinRequest, joinLimits, planSchema } from './join-protocol.ts';
import { greetAt } from './reachability-check.ts';

const NEW = 'mbx01-node3';
const SECRET = Buffer.from('0123456789abcdef');
const folder = mkdtempSync(join(tmpdir(), 'holdfast-join-'));
after(() => rmSync(folder, { recursive: true }));

const node = (name: string, address: string) => ({ name, address, roles: ['mailbox', 'hub', 'access'] as const });
await formClusterIn(folder, {
  clusterName: 'test',
  server: 'mbx01',
  storageGroups: ['First Storage Group'],
  mode: 'sync',
  basePort: 41_000,
  acceptedDomains: ['example.test'],
  allowPlaintextLogin: true,
  witness: 'share',
  hosts: [node('mbx01-node1', '127.0.9.1'), node('mbx01-node2', '127.0.9.2')],
});
const dataFolder = clusterFiles.host(folder, 'mbx01-node1');
writeFileSync(hostFiles.votes(dataFolder), 'votes');
const keys = { host: await requestKey(), clients: await requestKey() };

async function requestOf(change: Partial<JoinRequest> = {}): Promise<JoinRequest> {
  return {
    secret: SECRET.toString('hex'),
    proofs: { host: keys.host.proof, clients: keys.clients.proof },
    machineName: `${NEW}.example.org`,
    networks: {},
    cards: ['127.0.9.3'],
    wallMs: Date.now(),
    greeting: 'hello',
    ...change,
  };
}

/** The listener of one host, with a token that was just made. */
function openFrontEnd(clock = stallProofClock) {
  const cluster = new FakeCluster();
  const authority = sealAuthority(SECRET, readIdentity(clusterFiles.authority(folder)).key);
  const madeMs = Date.now();
  cluster.joining = { [joinTokenId(SECRET)]: { madeMs, expiresMs: madeMs + HOUR_MS, authority } };
  const commands: unknown[] = [];
  /** The codes with which the next commands fail. */
  const refusals: string[] = [];
  const listener = new JoinListener({
    config: loadConfig(dataFolder),
    dataFolder,
    context: () => cluster,
    command: async (body) => {
      commands.push(JSON.parse(body.toString('utf8')));
      const code = refusals.shift();
      if (code !== undefined) throw new Problem(code, `Cannot: ${code}`, { temporary: true });
    },
    clock,
    logger: silentLogger,
  });
  const network = new MemoryNetwork();
  const closed: string[] = [];
  network.host('node').listen('node/cluster', (channel) => {
    const close = channel.close.bind(channel);
    channel.close = (reason) => {
      closed.push(reason);
      close(reason);
    };
    listener.accept(channel);
  });
  const connect = async (): Promise<Channel> => await network.host('').connect('node/cluster', HANG_LIMIT_MS);
  const ask = async (method: string, request: object): Promise<unknown> => {
    const rpc = new Rpc(await connect(), { clock: stallProofClock });
    try {
      return JSON.parse((await rpc.ask(method, Buffer.from(JSON.stringify(request)), HANG_LIMIT_MS)).toString('utf8'));
    } finally {
      rpc.channel.close('done');
    }
  };
  return { cluster, commands, refusals, connect, closed, ask };
}

test('join listener: a machine that is reached: gets certificates for its own keys, and is added', async () => {
  const { cluster, commands, ask } = openFrontEnd();
  const request = await requestOf();
  const plan = v.parse(planSchema, await ask('plan', request));
  const place = { name: NEW, address: '127.0.9.3', addresses: {}, clusterPort: 44_343 };
  assert.partialDeepStrictEqual(plan, { ...place, movesAddress: false, ports: [41_025, 41_993] });
  assert.equal(Object.values(cluster.joining ?? {})[0]?.claimedBy, undefined, 'a plan changes nothing');
  const stopGreeting = await greetAt([plan.address], plan.clusterPort, request.greeting);
  const certified = v.parse(certifiedSchema, await ask('certify', request));
  const again = v.parse(certifiedSchema, await ask('certify', request));
  stopGreeting();
  assert.deepEqual(again.configuration, certified.configuration);
  assert.equal(certified.secretsKeys?.current, readSecretsKeys(dataFolder)[0]?.toString('hex') ?? assert.fail());
  const certificate = new X509Certificate(certified.certificates.host);
  assert(certificate.verify(new X509Certificate(certified.authority).publicKey));
  assert.match(certificate.subject, /OU=host\nCN=mbx01-node3/);
  assert(new X509Certificate(certified.certificates.clients).checkIP('127.0.9.3') !== undefined);
  const other = await requestKey();
  const stranger = await requestOf({ proofs: { host: other.proof, clients: other.proof } });
  await assert.rejects(ask('certify', stranger), { code: 'TokenUsed', message: /mbx01-node3 has used it/ });

  await ask('add', request);
  const parameters = { Identity: NEW, Address: '127.0.9.3', NetworkAddresses: [] };
  assert.deepEqual(commands, [{ command: 'Add-ClusterNode', parameters }]);
  assert.equal(Object.values(cluster.joining ?? {})[0]?.authority, '', 'the key is gone');
  await assert.rejects(ask('certify', request), { code: 'TokenUsed', message: /mbx01-node3 is a node already/ });
});

test('join listener: the votes fail for a moment: the machine is added all the same; for good: it is said', async () => {
  const hasty: typeof stallProofClock = {
    ...stallProofClock,
    after: (ms, fire) => stallProofClock.after(ms === joinLimits.pauseMs ? 0 : ms, fire),
  };
  const { commands, refusals, ask } = openFrontEnd(hasty);
  const request = await requestOf();
  refusals.push('NodeDoesNotAnswer');
  await assert.rejects(ask('add', request), { code: 'NodeDoesNotAnswer' });
  refusals.push(...Array.from({ length: joinLimits.tries }, () => 'NoQuorum'));
  await assert.rejects(ask('add', request), { code: 'NoQuorum' });
  commands.length = 0;
  refusals.push('NoQuorum', 'VotesChanged', 'OutcomeUnknown');
  await ask('add', request);
  assert.equal(commands.length, 4);
});

test('join listener: what cannot work: is refused with the next step, and the token stays good', async () => {
  const { cluster, ask } = openFrontEnd();
  const refused = async (change: Partial<JoinRequest>, message: RegExp, method = 'plan'): Promise<void> =>
    await assert.rejects(ask(method, await requestOf(change)), { message });
  await refused({ wallMs: Date.now() + HOUR_MS }, /60 minutes ahead of that of mbx01-node1\. Correct the wrong/);
  await refused({ wallMs: Date.now() - HOUR_MS }, /60 minutes behind that of mbx01-node1/);
  await refused({ name: 'MBX01-node2' }, /a host of this name is at 127.0.9.2\. Give another name with --name/);
  await refused({ machineName: 'localhost' }, /is not a valid host name\. Give one with --name/);
  await refused({ secret: '00'.repeat(16) }, /it has expired, or was removed\. Make a new one with New-ClusterToken/);
  await refused({ secret: 'x' }, /it runs another version/);
  await refused({}, /mbx01-node1 does not reach it at 127.0.9.3:44343 .*Open that port/, 'certify');
  const stopGreeting = await greetAt(['127.0.9.3'], 44_343, 'other');
  await refused({}, /another machine answers there/, 'certify');
  stopGreeting();
  cluster.acceptorPlaces = ['a', 'b', 'c'].map((name) => ({ kind: 'host' as const, name }));
  cluster.witness = undefined;
  await refused({}, /Join a witness first \(New-ClusterToken -Witness\)/);
  assert.equal(Object.values(cluster.joining ?? {})[0]?.claimedBy, undefined);
});

test('join listener: strangers who say nothing, and too many of them: are sent away', async () => {
  const clock = new ManualClock();
  const { connect, closed } = openFrontEnd(clock);
  for (let count = 0; count <= joinLimits.guests; count++) await connect();
  assert.deepEqual(closed, ['too many machines join at once']);
  await clock.advance(joinLimits.strangerMs);
  assert.equal(closed.filter((reason) => reason === 'no token was shown').length, joinLimits.guests);
  await connect();
  assert.equal(closed.length, joinLimits.guests + 1, 'there is room again');
});

test("join listener: a witness: gets no secrets.key, and the authority's key leaves the register before it is a member", async () => {
  const { cluster, refusals, ask } = openFrontEnd();
  const id = joinTokenId(SECRET);
  cluster.joining = { [id]: { ...(cluster.joining?.[id] ?? assert.fail()), kind: 'witness' } };
  const request = await requestOf();
  const plan = v.parse(planSchema, await ask('plan', request));
  const stopGreeting = await greetAt([plan.address], plan.clusterPort, request.greeting);
  const certified = v.parse(certifiedSchema, await ask('certify', request).finally(stopGreeting));
  assert.deepEqual([certified.secretsKeys, certified.administration], [undefined, undefined]);
  refusals.push('NodeDoesNotAnswer');
  await assert.rejects(ask('add', request), { code: 'NodeDoesNotAnswer' });
  assert.equal(cluster.joining?.[id]?.authority, '');
  await ask('add', request);
});

test('join listener: a successor with the name or address of the old node: that must be off, and is evicted first', async () => {
  const OLD = 'mbx01-node2';
  for (const [own, evicts] of [
    [{ name: OLD }, true],
    [{ cards: ['127.0.9.2'] }, true],
    [{}, false],
  ] as const) {
    const { cluster, commands, ask } = openFrontEnd();
    const id = joinTokenId(SECRET);
    cluster.joining = { [id]: { ...(cluster.joining?.[id] ?? assert.fail()), kind: 'with-copies', replaces: OLD } };
    const request = await requestOf({ ...own, cards: 'cards' in own ? [...own.cards] : ['127.0.9.3'] });
    if (evicts) await assert.rejects(ask('plan', request), { message: /mbx01-node2: it is running/ });
    cluster.silentHosts.add(OLD);
    const plan = v.parse(planSchema, await ask('plan', request));
    assert.deepEqual(commands, []);
    const stopGreeting = await greetAt([plan.address], plan.clusterPort, request.greeting);
    await ask('certify', request).finally(stopGreeting);
    assert.deepEqual(commands, evicts ? [{ command: 'Remove-ClusterNode', parameters: { Identity: OLD } }] : []);
  }
});
