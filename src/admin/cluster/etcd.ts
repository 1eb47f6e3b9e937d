/** What the quorum commands do for etcd: its settings from parameters, the check before a move, and the restore. */
import { isProblem, Problem, temporaryProblem } from '../../base/problem.ts';
import { newestKept } from '../../cluster/etcd/register-memory.ts';
import { parseRegisterDocument } from '../../cluster/register/document-schema.ts';
import { DEFAULT_PREFIX, type EtcdSettings } from '../../cluster/register/etcd-settings.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';
import { etcdMethods } from './etcd-methods.ts';
import type { EtcdParameters } from './quorum-parameters.ts';

const optionalFields = {
  authorityFile: 'EtcdAuthorityFile',
  certificateFile: 'EtcdCertificateFile',
  keyFile: 'EtcdKeyFile',
  user: 'EtcdUser',
  passwordFile: 'EtcdPasswordFile',
} as const;

/** The settings are validated later, when they become a set of votes. Problem('QuorumInvalid') */
export function etcdFrom(parameters: EtcdParameters): EtcdSettings | undefined {
  const { Etcd: urls, EtcdPrefix: prefix } = parameters;
  const given = Object.entries(optionalFields).filter(([, name]) => parameters[name] !== undefined);
  if (urls === undefined && given.length === 0 && prefix === undefined) return undefined;
  if (urls === undefined) throw new Problem('QuorumInvalid', 'Cannot use etcd: its URLs are missing. Give -Etcd.');
  return {
    endpoints: urls.split(/[\s,]+/).filter((url) => url !== ''),
    prefix: (prefix ?? DEFAULT_PREFIX).replace(/\/?$/, '/'),
    ...Object.fromEntries(given.map(([field, name]) => [field, parameters[name]])),
  };
}

export function parametersOf(settings: EtcdSettings): Readonly<Record<string, string>> {
  const given = Object.entries(optionalFields).flatMap(([field, name]) => {
    const value = settings[field as keyof typeof optionalFields];
    return value === undefined ? [] : [[name, value] as const];
  });
  return { Etcd: settings.endpoints.join(','), EtcdPrefix: settings.prefix, ...Object.fromEntries(given) };
}

/** A host that cannot use etcd would lose the register with the move. Problem('EtcdNotReached') */
export async function mustReachEtcd(context: AdminContext, settings: EtcdSettings): Promise<void> {
  for (const { host, reachable } of await context.hostReports()) {
    if (!reachable) {
      context.reportProgress(`Warning: ${host} does not respond. It needs access to etcd when it returns`);
      continue;
    }
    try {
      await context.askHost(host, etcdMethods.check, settings);
    } catch (error) {
      if (!isProblem(error)) throw error;
      throw new Problem('EtcdNotReached', `Cannot move the register to etcd: ${host} cannot use it. ${error.message}`);
    }
  }
  for (const warning of await context.askHost(context.hostName, etcdMethods.warnings, settings))
    context.reportProgress(warning);
}

/**
 * A node that does not answer may be the only one that knows the last decision, such as that its partner is no longer
 * in sync. Problem('HostsSilent' | 'VoteCounts'), and the Problems of AcceptorSet.
 */
export async function restoreEtcd(context: AdminContext, acceptsLoss: boolean): Promise<void> {
  const hosts = context.configuration.hosts;
  const responses = await Promise.all(hosts.map(({ name }) => keptOn(context, name)));
  const using = hosts.find((_, index) => responses[index]?.isInUse === true);
  if (using !== undefined) {
    throw new Problem(
      'VoteCounts',
      `Cannot restore the register in etcd: ${using.name} is using it. Check this host's access to etcd instead.`,
    );
  }
  const unknown = hosts.filter(
    ({ roles }, index) => roles.includes('mailbox') && responses[index]?.document === undefined,
  );
  const names = unknown.map(({ name }) => name).join(', ');
  if (names !== '' && !acceptsLoss) {
    throw temporaryProblem(
      'HostsSilent',
      `Cannot restore the register in etcd: ${names} may know a later decision, and does not respond or has no register.json. Start it. If it is lost and switched off, or has lost that file, give -AcceptDataLoss.`,
    );
  }
  if (names !== '') context.reportProgress(`Warning: a decision that only ${names} knows is lost`);
  const kept = newestKept(responses.flatMap((response) => response?.document ?? []));
  await context.restoreEtcd(kept);
  context.reportProgress(`etcd has the register again, as of version ${kept?.version}`);
}

interface Kept {
  readonly document: RegisterDocument | undefined;
  readonly isInUse: boolean;
}

/** Undefined if the host does not respond. */
async function keptOn(context: AdminContext, host: string): Promise<Kept | undefined> {
  try {
    const { document, isInUse } = await context.askHost(host, etcdMethods.keptRegister, undefined);
    return { document: document === null ? undefined : parseRegisterDocument(document), isInUse };
  } catch (error) {
    if (!isProblem(error)) throw error;
    context.reportProgress(`${host}: ${error.message}`);
    return undefined;
  }
}
