import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { credentialMethods, type NewCredentials } from '../../admin/security/credential-methods.ts';
import { introduceSecretsKeyMethod } from '../../admin/upgrade/secrets-key-method.ts';
import { present } from '../../base/assert.ts';
import { HIGHEST_LEVEL, PREVIOUS_LEVEL } from '../../base/format-levels.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { stallProofClock } from '../../base/testing/stall-proof-clock.ts';
import type { Method } from '../../base/wire/method.ts';
import { MAX_OTHER_KEYS } from '../../cluster/credentials/earlier-keys.ts';
import { parseRegisterDocument } from '../../cluster/register/document-schema.ts';
import { formCluster } from '../../cluster/register/failover/changes.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { createAuthority, issueCertificate } from '../../platform/certificates/certificates.ts';
import { readHostTrust } from '../../platform/certificates/host-trust.ts';
import { isIssuedBy, readIdentity } from '../../platform/certificates/identity.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { type HostConfig, loadConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { readHeartbeatRing } from '../../platform/config/heartbeat-keys.ts';
import { openSetting, openWithKeys, sealAlertSetting, sealSetting } from '../../platform/config/sealed-setting.ts';
import { keyId, keysIn, readSecretsKeys, secretsKeysReader } from '../../platform/config/secrets-key.ts';
import { demoSpecification } from '../../tools/demo/specification.ts';
import { administratorRequest, formClusterIn, sha256Of } from '../formation/form-cluster.ts';
import { HostCredentials } from './host-credentials.ts';

const [NODE, OTHER_NODE, HUB, WITNESS] = ['mbx01-node1', 'mbx01-node2', 'hub1', 'witness1'];
const ENTITLED = [NODE, OTHER_NODE, HUB];
const HOSTS = [...ENTITLED, WITNESS];

const root = mkdtempSync(join(tmpdir(), 'holdfast-credentials-'));
after(() => rmSync(root, { recursive: true }));

const formed = join(root, 'formed');
const marker = await formClusterIn(formed, demoSpecification(2_000, { mode: 'sync', witness: 'process' }));
const old = {
  heartbeatKey: present(readHeartbeatRing(clusterFiles.host(formed, NODE)).current, 'It is formed'),
  secretsKey: present(readSecretsKeys(clusterFiles.host(formed, NODE))[0], 'It is formed').toString('hex'),
};
const hasty: typeof stallProofClock = { ...stallProofClock, after: (_ms, fire) => stallProofClock.after(0, fire) };

/** The hosts of a formed cluster with their real files, and the register in memory. */
class Cluster {
  readonly root = mkdtempSync(join(root, 'cluster-'));
  readonly off = new Set<string>();
  readonly configs = new Map<string, HostConfig>();
  document: RegisterDocument;
  /** After this many requests and changes of the register, the host that coordinates dies. */
  stepsLeft = Number.POSITIVE_INFINITY;
  readonly #hosts = new Map<string, HostCredentials>();

  constructor(origin: 'new' | 'upgraded') {
    cpSync(formed, this.root, { recursive: true });
    if (origin === 'upgraded') for (const host of ENTITLED) rmSync(hostFiles.secretsKey(this.folder(host)));
    for (const host of HOSTS) this.#start(host);
    const seal = (text: string): string => sealSetting(this.folder(NODE), text);
    const secrets = { sealedKey: seal('key'), sealedSecret: seal('secret'), sealedToken: seal('token') };
    this.document = {
      ...present(formCluster(marker.clusterId)(undefined), 'It is formed'),
      ...(origin === 'new' && { secretsKeyId: keyId(old.secretsKey) }),
      keys: Object.fromEntries(loadConfig(this.folder(NODE)).hosts.map(({ name, key = '' }) => [name, key])),
      archive: { to: 's3://mail', history: 'h', keepMs: 1, sinceMs: 1, ...secrets },
      transport: { sealedSpamPassword: seal('spam') },
      alerts: { sealedWebhook: sealAlertSetting(this.folder(NODE), 'webhook') },
    };
  }

  folder(host: string): string {
    return clusterFiles.host(this.root, host);
  }

  host(name: string): HostCredentials {
    return present(this.#hosts.get(name), 'It was started');
  }

  get secrets(): readonly string[] {
    const { archive, transport } = this.document;
    return [archive?.sealedKey, archive?.sealedSecret, archive?.sealedToken, transport?.sealedSpamPassword].map(String);
  }

  /** Every running host polls the register once. */
  async poll(): Promise<void> {
    for (const host of HOSTS) if (!this.off.has(host)) await this.host(host).seen(this.document);
  }

  async call<Q, A>(host: string, method: Method<Q, A>, request: Q): Promise<A> {
    if (this.off.has(host)) throw temporaryProblem('Unreachable', `Cannot reach ${host}`);
    const { carryOut } = present(
      this.host(host).handlers.find((each) => each.method === method),
      'It has the method',
    );
    const received = method.request.decode(Buffer.from(method.request.encode(request)));
    return (await carryOut(received, { caller: host, onProgress: () => undefined })) as A;
  }

  /** What must hold at every moment, so that neither the archive, the spam filter nor a connection fails. */
  assertWorks(): void {
    for (const host of ENTITLED)
      assert.deepEqual(
        this.secrets.map((each) => openSetting(this.folder(host), each)),
        ['key', 'secret', 'token', 'spam'],
      );
    const states = HOSTS.map((host) => ({
      ...readHostTrust(this.folder(host)),
      ring: readHeartbeatRing(this.folder(host)),
    }));
    for (const host of HOSTS)
      assert.equal(openSetting(this.folder(host), this.document.alerts?.sealedWebhook ?? ''), 'webhook');
    for (const { certificate, ring } of states) {
      for (const ca of new Set(states.map((each) => each.ca)))
        assert.ok(isIssuedBy(new X509Certificate(certificate), ca));
      for (const other of states) assert.ok(keysIn(other.ring).includes(ring.current ?? ''));
    }
    assert.equal(existsSync(hostFiles.secretsKey(this.folder(WITNESS))), false);
  }

  #step(): void {
    if (this.stepsLeft-- <= 0) throw new Problem('Killed', 'The coordinator has died');
  }

  #start(host: string): void {
    const config = loadConfig(this.folder(host));
    this.configs.set(host, config);
    const credentials = new HostCredentials({
      config,
      dataFolder: this.folder(host),
      ask: async (to, method, request) => {
        this.#step();
        return await this.call(to, method, request);
      },
      peekRegister: async () => this.document,
      changeRegister: async (change) => {
        this.#step();
        const changed = change(this.document);
        if (changed !== undefined) assert.equal(changed.version, this.document.version + 1);
        this.document = parseRegisterDocument(changed ?? this.document);
        return changed !== undefined;
      },
      onChanged: () => undefined,
      learnHosts: async () => undefined,
      settings: { seen: () => undefined, written: Promise.resolve() },
      clock: hasty,
      logger: silentLogger,
    });
    this.#hosts.set(host, credentials);
  }
}

async function newCredentials(token: string): Promise<Required<NewCredentials>> {
  const authority = await createAuthority(token, marker.clusterId, Date.now());
  const { certificate, key } = await issueCertificate(authority, administratorRequest(marker.clusterName), Date.now());
  const secrets = { authorityKey: authority.key, administrator: { certificate, key }, token };
  return { authority: authority.certificate, tokenSha256: sha256Of(token), secrets };
}

const credentials = await newCredentials('first');

function assertReplaced(cluster: Cluster, { authority, tokenSha256 }: NewCredentials): void {
  cluster.assertWorks();
  assert.equal(cluster.document.credentialReplacement, undefined);
  for (const host of HOSTS) {
    const { ca, administratorsCa } = readHostTrust(cluster.folder(host));
    assert.deepEqual([ca, administratorsCa], [authority, undefined]);
    assert.ok(!keysIn(readHeartbeatRing(cluster.folder(host))).includes(old.heartbeatKey));
  }
  assert.equal(readFileSync(hostFiles.apiTokenSha256(cluster.folder(HUB)), 'utf8').trim(), tokenSha256);
  for (const sealed of [...cluster.secrets, cluster.document.alerts?.sealedWebhook ?? ''])
    assert.equal(openWithKeys(Object.values(old), sealed), undefined);
}

function assertClosedToWitness(cluster: Cluster): void {
  cluster.assertWorks();
  for (const sealed of cluster.secrets)
    assert.throws(() => openSetting(cluster.folder(WITNESS), sealed), { code: 'KeyMissing' });
  const [first, ...others] = ENTITLED.map((host) => readSecretsKeys(cluster.folder(host))[0]?.toString('hex') ?? '');
  assert.deepEqual([keyId(first ?? ''), others], [cluster.document.secretsKeyId, [first, first]]);
}

test('secrets key: an upgraded cluster: nothing happens while a host is off; then all get one key', async () => {
  const cluster = new Cluster('upgraded');
  const { secrets } = cluster;
  cluster.off.add(OTHER_NODE);
  await cluster.poll();
  assert.deepEqual(await cluster.call(NODE, introduceSecretsKeyMethod, undefined), [OTHER_NODE]);
  assert.deepEqual([cluster.secrets, readSecretsKeys(cluster.folder(NODE))], [secrets, []]);
  assert.equal(openSetting(cluster.folder(OTHER_NODE), sealSetting(cluster.folder(NODE), 'meanwhile')), 'meanwhile');
  cluster.off.clear();
  await cluster.poll();
  assertClosedToWitness(cluster);
});

test('secrets key: the introduction is interrupted at any step: every secret still opens, and the next poll finishes', async () => {
  for (let steps = 0, isInterrupted = true; isInterrupted; steps++) {
    const cluster = new Cluster('upgraded');
    cluster.stepsLeft = steps;
    await cluster.host(HUB).seen(cluster.document);
    isInterrupted = cluster.stepsLeft < 0;
    cluster.assertWorks();
    cluster.stepsLeft = Number.POSITIVE_INFINITY;
    await cluster.poll();
    assertClosedToWitness(cluster);
  }
});

test('secrets key: a value is sealed with the heartbeat key late: the next poll seals it again', async () => {
  const cluster = new Cluster('new');
  cluster.document = {
    ...cluster.document,
    transport: { sealedSpamPassword: sealAlertSetting(cluster.folder(HUB), 'spam') },
  };
  await cluster.poll();
  assertClosedToWitness(cluster);
});

test('secrets key: the file is damaged or lost: the host reports it and seals nothing until it has fetched the key', async () => {
  const cluster = new Cluster('new');
  writeFileSync(hostFiles.secretsKey(cluster.folder(NODE)), 'damaged');
  for (const host of [OTHER_NODE, HUB]) cluster.off.add(host);
  await cluster.poll();
  assert.match(cluster.host(NODE).fault ?? '', /no host that answers has it/);
  assert.throws(() => sealSetting(cluster.folder(NODE), 'new'), { code: 'KeyUnreadable' });
  rmSync(hostFiles.secretsKey(cluster.folder(NODE)));
  await cluster.poll();
  assert.throws(() => sealSetting(cluster.folder(NODE), 'new'), { code: 'KeyMissing' });
  cluster.off.clear();
  await cluster.poll();
  assert.equal(cluster.host(NODE).fault, undefined);
  assertClosedToWitness(cluster);
});

test('secrets key: a witness gains a role, and loses it again: it fetches the key, and deletes it', async () => {
  const cluster = new Cluster('new');
  const entry = hostEntry(present(cluster.configs.get(WITNESS), 'It runs'), WITNESS);
  Object.assign(entry, { roles: ['witness', 'hub'] });
  await cluster.poll();
  assert.deepEqual(readSecretsKeys(cluster.folder(WITNESS)), readSecretsKeys(cluster.folder(NODE)));
  Object.assign(entry, { roles: ['witness'] });
  await cluster.poll();
  assertClosedToWitness(cluster);
});

test('replacement: interrupted at any step: hosts still understand each other, and another host finishes it', async () => {
  for (let steps = 0, isInterrupted = true; isInterrupted; steps++) {
    const cluster = new Cluster('new');
    cluster.stepsLeft = steps;
    await cluster.call(NODE, credentialMethods.replace, credentials).catch((error: unknown) => {
      assert.ok(cluster.stepsLeft < 0, String(error));
    });
    isInterrupted = cluster.stepsLeft < 0;
    cluster.assertWorks();
    cluster.stepsLeft = Number.POSITIVE_INFINITY;
    await cluster.call(HUB, credentialMethods.replace, credentials);
    assertReplaced(cluster, credentials);
    assert.deepEqual(readSecretsKeys(cluster.folder(NODE)).slice(1), [Buffer.from(old.secretsKey, 'hex')]);
  }
});

test('replacement: a host is off, and another shell begins again: the old administrator stays locked out', async () => {
  const cluster = new Cluster('upgraded');
  const acceptsOld = (host: string): boolean => {
    const { ca, administratorsCa = ca } = readHostTrust(cluster.folder(host));
    return isIssuedBy(
      new X509Certificate(readIdentity(clusterFiles.administrator(formed)).certificate),
      administratorsCa,
    );
  };
  cluster.off.add(OTHER_NODE);
  await assert.rejects(cluster.call(NODE, credentialMethods.replace, credentials), { code: 'ReplacementUnfinished' });
  assert.deepEqual(HOSTS.filter(acceptsOld), [OTHER_NODE]);
  const { secrets, ...announcement } = await newCredentials('second');
  await cluster.call(HUB, credentialMethods.replace, announcement);
  assert.deepEqual(HOSTS.filter(acceptsOld), [OTHER_NODE]);
  cluster.assertWorks();
  cluster.off.clear();
  await cluster.call(HUB, credentialMethods.replace, { ...announcement, secrets });
  assertReplaced(cluster, announcement);
});

test('replacement: hosts with the folders admin and ca: a node gets the new ones, a witness and the others do not', async () => {
  const cluster = new Cluster('new');
  for (const host of [OTHER_NODE, WITNESS])
    for (const folder of [clusterFiles.administrator, clusterFiles.authority])
      cpSync(folder(formed), folder(cluster.folder(host)), { recursive: true });
  await cluster.call(NODE, credentialMethods.replace, credentials);
  const { authority: ca, secrets } = credentials;
  const node = cluster.folder(OTHER_NODE);
  assert.deepEqual(readIdentity(clusterFiles.administrator(node)), { ...secrets.administrator, ca });
  assert.deepEqual(readIdentity(clusterFiles.authority(node)), { certificate: ca, key: secrets.authorityKey, ca });
  assert.equal(readFileSync(clusterFiles.token(node), 'utf8'), 'first\n');
  assert.deepEqual(
    readIdentity(clusterFiles.authority(cluster.folder(WITNESS))),
    readIdentity(clusterFiles.authority(formed)),
  );
  assert.equal(existsSync(clusterFiles.authority(cluster.folder(HUB))), false);
});

test('replacement: a host shows a key other than the pinned one: it is not certified, and no new key is handed out', async () => {
  const cluster = new Cluster('new');
  cluster.document = { ...cluster.document, keys: { ...cluster.document.keys, [HUB]: 'another' } };
  await assert.rejects(cluster.call(NODE, credentialMethods.replace, credentials), /Cannot certify hub1/);
  assert.equal(readSecretsKeys(cluster.folder(HUB)).length, 1);
});

test('replacement: the coordinator has lost heartbeat.key: it stops, and another host gives it the new key', async () => {
  const cluster = new Cluster('new');
  rmSync(hostFiles.heartbeatKey(cluster.folder(NODE)));
  await assert.rejects(cluster.call(NODE, credentialMethods.replace, credentials), /mbx01-node1 has no heartbeat.key/);
  await cluster.call(HUB, credentialMethods.replace, credentials);
  assertReplaced(cluster, credentials);
});

test('replacement: every host has lost secrets.key: secrets can be set again afterwards', async () => {
  const cluster = new Cluster('new');
  for (const host of ENTITLED) rmSync(hostFiles.secretsKey(cluster.folder(host)));
  await cluster.call(NODE, credentialMethods.replace, credentials);
  const sealed = sealSetting(cluster.folder(NODE), 'again');
  assert.equal(openSetting(cluster.folder(HUB), sealed), 'again');
  assert.throws(() => openSetting(cluster.folder(WITNESS), sealed), { code: 'KeyMissing' });
});

/** A cluster whose only storage group has a witness log that counts. */
function clusterWithLog(formatLevel: number): Cluster {
  const cluster = new Cluster('new');
  const [base, witnessLog] = [
    { lsn: 1, holders: [OTHER_NODE] },
    { id: 'log', keeper: WITNESS, claim: 'claim' },
  ];
  const settings = {
    mounted: true,
    circularLogging: false,
    sharedStorage: false,
    mode: 'sync',
    suspended: {},
  } as const;
  const group = { epoch: 1, active: NODE, inSync: [NODE], copies: [NODE, OTHER_NODE], hint: { lsn: 1, generation: 1 } };
  const storageGroups = { first: { ...settings, ...group, base, witnessLog } };
  cluster.document = { ...cluster.document, formatLevel, keepsWitnessLogs: true, storageGroups };
  return cluster;
}

test('replacement: a witness log is in use: hosts keep every earlier key, up to a limit, until the log is gone', async () => {
  const cluster = clusterWithLog(HIGHEST_LEVEL);
  const read = secretsKeysReader(cluster.folder(NODE));
  const used = [...read()];
  for (let count = 0; count < MAX_OTHER_KEYS; count++) {
    await cluster.call(NODE, credentialMethods.replace, await newCredentials(`number ${count}`));
    await cluster.poll();
    used.unshift(present(read()[0], 'It has a key'));
    for (const host of ENTITLED) assert.deepEqual(readSecretsKeys(cluster.folder(host)), used);
  }
  assert.equal(read(), read());
  await assert.rejects(cluster.call(NODE, credentialMethods.replace, credentials), { code: 'WitnessLogNeedsKey' });
  rmSync(hostFiles.secretsKey(cluster.folder(OTHER_NODE)));
  await cluster.poll();
  assert.deepEqual(readSecretsKeys(cluster.folder(OTHER_NODE)), used);

  cluster.document = { ...cluster.document, storageGroups: {} };
  await cluster.call(NODE, credentialMethods.replace, credentials);
  for (const host of ENTITLED) assert.deepEqual(readSecretsKeys(cluster.folder(host)).slice(1), used.slice(0, 1));
});

test('replacement: the witness log ends later: the next poll deletes all but the previous key', async () => {
  const cluster = clusterWithLog(HIGHEST_LEVEL);
  for (const each of [credentials, await newCredentials('second')])
    await cluster.call(NODE, credentialMethods.replace, each);
  const keys = readSecretsKeys(cluster.folder(NODE));
  cluster.document = { ...cluster.document, storageGroups: {} };
  await cluster.poll();
  for (const host of ENTITLED) assert.deepEqual(readSecretsKeys(cluster.folder(host)), keys.slice(0, 2));
});

test('replacement: a witness log is in use during an upgrade: the keys are switched only after the upgrade', async () => {
  const cluster = clusterWithLog(PREVIOUS_LEVEL);
  await assert.rejects(cluster.call(NODE, credentialMethods.replace, credentials), /with Set-ClusterVersion/);
  assert.equal(cluster.document.credentialReplacement?.step, 'locked');
  cluster.document = { ...cluster.document, formatLevel: HIGHEST_LEVEL };
  await cluster.call(NODE, credentialMethods.replace, credentials);
  assertReplaced(cluster, credentials);
});
