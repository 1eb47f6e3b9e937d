/**
 * Drives Update-ClusterCredentials through its steps (cluster/credentials/replacement.ts). It keeps no state,
 * so any host can continue it.
 *
 * Hosts keep their private keys, which no other machine has, and get new certificates for them. Their pins and open
 * connections therefore stay valid, and the old authority can impersonate no host while it is still trusted. New keys
 * travel only over those connections, and are never sealed with an old one.
 */
import { X509Certificate } from 'node:crypto';
import type { NewCredentials } from '../../admin/security/credential-methods.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import type { ResponseOf } from '../../base/wire/method.ts';
import type { CredentialReplacement } from '../../cluster/credential-replacement.ts';
import {
  advanceReplacement,
  announceReplacement,
  finishReplacement,
  hasReached,
  REPLACEMENT_COMMAND,
} from '../../cluster/credentials/replacement.ts';
import { mapAlertSecrets } from '../../cluster/credentials/sealed-fields.ts';
import { keyOfHost } from '../../cluster/register/configuration/host-keys.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { signCertificate } from '../../platform/certificates/certificates.ts';
import { readHostTrust } from '../../platform/certificates/host-trust.ts';
import { isIssuedBy, keyOfCertificate } from '../../platform/certificates/identity.ts';
import { readHeartbeatRing } from '../../platform/config/heartbeat-keys.ts';
import { resealer } from '../../platform/config/sealed-setting.ts';
import { keyId, keysIn, keyWithId, newKey } from '../../platform/config/secrets-key.ts';
import { keyMethods } from './credential-methods.ts';
import {
  askEach,
  type CredentialParts,
  keyHolders,
  type Responses,
  withSecretsKey,
  withSecretsResealed,
} from './shared-keys.ts';

type HostState = ResponseOf<typeof keyMethods.follow>;
type Secrets = NonNullable<NewCredentials['secrets']>;
type Step = CredentialReplacement['step'];

interface Run extends CredentialParts {
  readonly authority: string;
  readonly report: (line: string) => void;
}

/** Problem('ReplacementUnfinished' | 'ReplacementSuperseded' | 'WitnessLogNeedsKey' | 'NoQuorum' | 'OutcomeUnknown') */
export async function replaceCredentials(
  parts: CredentialParts,
  credentials: NewCredentials,
  report: (line: string) => void,
): Promise<void> {
  const { authority, secrets } = credentials;
  const run = { ...parts, authority, report };
  // The shell may have missed the end of an earlier run.
  const isFinished = ({ credentialReplacement: record }: RegisterDocument): boolean =>
    record === undefined && readHostTrust(parts.dataFolder).ca === authority;
  if (isFinished(await parts.peekRegister())) return;
  await parts.changeRegister((document) =>
    isFinished(document) ? undefined : announceReplacement(document, credentials),
  );
  // Update this host first, so that its list of hosts is current.
  await parts.ask(parts.config.host, keyMethods.follow, undefined);
  const announced = await follow(run, 'announced');
  if (secrets === undefined) return report(`${namesOf(announced.answered)} trust the new certificate authority`);
  await giveAdministration(run, announced.answered, secrets);
  const locked = await advance(run, 'locked');
  report(`${namesOf(locked.answered)} refuse the old shell certificate and API token`);
  await giveCertificates(run, everyHost(locked), secrets);
  await switchKeys(run, locked.answered);
  everyHost(await follow(run, 'switched'));
  report('Every host uses its new certificate and the new shared keys');
  await giveAdministration(run, everyHost(await advance(run, 'retired')), secrets);
  await parts.changeRegister((document) => finishReplacement(document, authority));
  report('No host accepts the old certificate authority or the old keys any more');
}

/**
 * Also reseals the secrets, because commands may have sealed values with the old keys until every host had switched.
 */
async function advance(run: Run, step: 'locked' | 'retired'): Promise<Responses<HostState>> {
  await run.changeRegister((document) => {
    const advanced = advanceReplacement(document, run.authority, { step });
    if (advanced === undefined || step === 'locked') return advanced;
    const resealed = withSecretsResealed(advanced, run.dataFolder) ?? advanced;
    return withAlertsResealed({ ...resealed, version: advanced.version }, run.dataFolder);
  });
  return await follow(run, step);
}

async function follow(run: Run, step: Step): Promise<Responses<HostState>> {
  const { credentialReplacement: record } = await run.peekRegister();
  if (record?.authority !== run.authority) {
    const state = `another ${REPLACEMENT_COMMAND} has taken over`;
    throw new Problem(
      'ReplacementSuperseded',
      `Cannot continue the replacement: ${state}. Finish it where it was run.`,
    );
  }
  return await askEach(run.clock, hostsOf(run), async (host) => {
    const state = await run.ask(host, keyMethods.follow, undefined);
    if (state.followed?.authority === run.authority && hasReached(state.followed, step)) return state;
    throw temporaryProblem('HostBehind', `Cannot continue on ${host}: it has read another state of the register`);
  });
}

/**
 * Replaces the folders `admin` and `ca` on the hosts that had them, but never on a witness. A failure is only a
 * warning, since it locks out no host.
 */
async function giveAdministration(run: Run, hosts: ReadonlyMap<string, HostState>, secrets: Secrets): Promise<void> {
  const { ca } = readHostTrust(run.dataFolder);
  const entitled = keyHolders(run.config).filter((host) => Object.values(hosts.get(host)?.holds ?? {}).includes(true));
  const { failed } = await askEach(run.clock, entitled, (host) => {
    const holds = hosts.get(host)?.holds;
    return run.ask(host, keyMethods.installAdministration, {
      ca,
      ...(holds?.administrator && { administrator: secrets.administrator }),
      ...(holds?.token && { token: secrets.token }),
      ...(holds?.authority && { authority: { certificate: run.authority, key: secrets.authorityKey } }),
    });
  });
  for (const [host, { message }] of failed)
    run.report(`Warning: copy the new folders admin and ca to ${host} yourself. ${message}`);
}

/** Only the key that the register pins is certified. */
async function giveCertificates(run: Run, hosts: ReadonlyMap<string, HostState>, secrets: Secrets): Promise<void> {
  const document = await run.peekRegister();
  const authority = { certificate: run.authority, key: secrets.authorityKey };
  const give = async (name: string): Promise<void> => {
    const present = new X509Certificate(hosts.get(name)?.certificate ?? '');
    if (isIssuedBy(present, run.authority)) return;
    if (keyOfCertificate(present) !== keyOfHost(document, name))
      throw new Problem('HostKeyUnknown', `Cannot certify ${name}: the register does not have its key`);
    const publicKey = present.publicKey.export({ type: 'spki', format: 'der' });
    const request = { name, role: 'host', alternativeNames: [] } as const;
    const certificate = await signCertificate(authority, request, publicKey, run.clock.wallMs());
    await run.ask(name, keyMethods.installCertificate, certificate);
  };
  everyHost(await askEach(run.clock, [...hosts.keys()], give));
}

/** Each attempt generates new keys, since the keys of an interrupted attempt were never used. */
async function switchKeys(run: Run, hosts: ReadonlyMap<string, HostState>): Promise<void> {
  const { credentialReplacement: record } = await run.peekRegister();
  if (record === undefined || hasReached(record, 'switched')) return;
  const secrets = newKey();
  const heartbeat = usesHeartbeatKey(run, hosts) ? newKey() : undefined;
  const keysFor = (host: string) => ({
    ...(keyHolders(run.config).includes(host) && { secrets }),
    ...(heartbeat && { heartbeat }),
  });
  const staged = await askEach(run.clock, hostsOf(run), (host) => run.ask(host, keyMethods.stageKeys, keysFor(host)));
  for (const problem of staged.failed.values()) if (problem.code === 'WitnessLogNeedsKey') throw problem;
  everyHost(staged);
  const change = { step: 'switched', ...(heartbeat && { heartbeatKeyId: keyId(heartbeat) }) } as const;
  await run.changeRegister((document) => {
    const switched = advanceReplacement(document, run.authority, change);
    return switched && withAlertsResealed(withSecretsKey(switched, secrets, run.dataFolder), run.dataFolder);
  });
}

/**
 * Whether the cluster has a heartbeat key; the oldest clusters have none. If it has one, this host needs that key to
 * decrypt the alert settings. Problem('KeyMissing')
 */
function usesHeartbeatKey({ config }: Run, hosts: ReadonlyMap<string, HostState>): boolean {
  const [holder] = [...hosts].find(([, { hasHeartbeatKey }]) => hasHeartbeatKey) ?? [];
  if (holder === undefined || hosts.get(config.host)?.hasHeartbeatKey) return holder !== undefined;
  const next = `Copy that file from ${holder}, and run ${REPLACEMENT_COMMAND} again`;
  throw new Problem('KeyMissing', `Cannot replace the shared keys: ${config.host} has no heartbeat.key. ${next}.`);
}

function withAlertsResealed(document: RegisterDocument, dataFolder: string): RegisterDocument {
  const ring = readHeartbeatRing(dataFolder);
  const key = keyWithId(ring, document.credentialReplacement?.heartbeatKeyId ?? '');
  return key === undefined ? document : mapAlertSecrets(document, resealer(key, keysIn(ring)));
}

/** Problem('ReplacementUnfinished') */
function everyHost<T>({ answered, failed }: Responses<T>): ReadonlyMap<string, T> {
  if (failed.size === 0) return answered;
  const reasons = [...failed.values()].map(({ message }) => message.replace(/\.?$/, '.')).join(' ');
  const next = `Start or repair ${namesOf(failed)}, or evict it with Remove-ClusterNode; then run ${REPLACEMENT_COMMAND} again`;
  throw temporaryProblem(
    'ReplacementUnfinished',
    `Cannot finish the replacement without every host. ${reasons} ${next}.`,
  );
}

function hostsOf({ config }: Run): readonly string[] {
  return config.hosts.map(({ name }) => name);
}

function namesOf(hosts: ReadonlyMap<string, unknown>): string {
  return [...hosts.keys()].sort().join(', ');
}
