/**
 * Orders of administrators that end in the register: what the commands' port promises, over the register's outcomes.
 */
import type { Logger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import type { ClusterService } from '../../cluster/cluster-service.ts';
import { MAX_SECURITY_KEYS } from '../../cluster/limits.ts';
import { addSecurityKey } from '../../cluster/register/administrators.ts';
import type { ChangeOutcome, Decide, Register } from '../../cluster/register/register.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import type { HostConfig } from '../../host/config.ts';
import type { HostCopies } from '../host/host-copies.ts';
import { parseRestorePoint } from '../restore/restore-point.ts';
import type { CopyQuestion } from './step-orders.ts';

const REGISTER_TIMEOUT_MS = 3_000;

/**
 * A vote has a second to answer, which suits a lease. One slow sync of a disk takes as long, and a person would be told
 * to start hosts that run. So a command asks once more, where it is certain that nothing has happened.
 */
export async function askRegister(register: Pick<Register, 'change'>, decide: Decide): Promise<ChangeOutcome> {
  const outcome = await register.change(decide, { timeoutMs: REGISTER_TIMEOUT_MS });
  return outcome.kind === 'unavailable' ? register.change(decide, { timeoutMs: REGISTER_TIMEOUT_MS }) : outcome;
}

/** True when it was changed; `onChanged` gets what it is now. Problem('NoQuorum' | 'OutcomeUnknown') */
export async function changeRegister(
  register: Register,
  change: (document: RegisterDocument) => RegisterDocument | undefined,
  onChanged: (document: RegisterDocument) => void = () => undefined,
): Promise<boolean> {
  const outcome = await askRegister(register, (document) => document && change(document));
  if (outcome.kind === 'changed') {
    onChanged(outcome.document);
    return true;
  }
  if (outcome.kind === 'unchanged') return false;
  if (outcome.kind === 'unavailable') {
    throw new Problem(
      'NoQuorum',
      `Cannot change the cluster register: ${outcome.reason}. Test-ReplicationHealth says which acceptors answer.`,
      { temporary: true },
    );
  }
  throw new Problem(
    'OutcomeUnknown',
    `Cannot tell whether the cluster register was changed: ${outcome.reason}. Look, then try again.`,
    { temporary: true },
  );
}

/** The HTTP interface has seen it sign. Problem('KeyRefused' | 'NoQuorum' | 'OutcomeUnknown') */
export async function keepSecurityKey(
  given: Parameters<typeof addSecurityKey>[1],
  change: (decide: (document: RegisterDocument) => RegisterDocument | undefined) => Promise<boolean>,
): Promise<object> {
  if (await change((document) => addSecurityKey(document, given))) return {};
  const state = `there are ${MAX_SECURITY_KEYS} of them already, or the login has changed meanwhile`;
  throw new Problem('KeyRefused', `Cannot keep the key: ${state}. Log in again, then try again.`);
}

export interface RestoreParts {
  readonly config: HostConfig;
  readonly cluster: ClusterService;
  readonly copies: HostCopies;
  readonly logger: Logger;
}

export interface RestoreQuestion extends CopyQuestion {
  /** The point to which it goes back before: a time, or an LSN. Absent: it leads with everything that it has. */
  readonly restorePoint?: string;
  /** Of the register, in which the owner before has given up. */
  readonly version?: number;
}

/**
 * Makes a copy on this host the active one, whatever it lacks; while another one on this host leads, that gives it
 * everything before. A copy that was suspended is resumed: it leads from now on.
 * Problem('ActivationRefused' | 'OutcomeUnknown' | 'RestorePointPassed' | 'ArgumentInvalid')
 */
export async function restoreCopy(parts: RestoreParts, question: RestoreQuestion): Promise<object> {
  const { config, copies, logger } = parts;
  const { storageGroup, copy = config.host, restorePoint } = question;
  logger.warn({ storageGroup, restorePoint, event: 'forced' }, 'an administrator makes this copy the active one');
  await copies.whenSeen(question.version ?? 0);
  if (restorePoint === undefined) return activateCopy(parts, storageGroup, copy);
  const point = parseRestorePoint(restorePoint);
  const remote = copies.remote(storageGroup, copy);
  // It follows nobody meanwhile. Should this process die, the copy begins anew and fetches what it lacks.
  await remote.setSuspended('it goes back to an earlier point');
  try {
    const lsn = await remote.setBack(point);
    await activateCopy(parts, storageGroup, copy, true);
    return { lsn };
  } finally {
    await remote.setSuspended(null);
  }
}

async function activateCopy(
  parts: RestoreParts,
  storageGroup: string,
  copy: string,
  isSetBack = false,
): Promise<object> {
  const { cluster, copies } = parts;
  const { document, seats } = cluster.status();
  const isPlanned = seats.get(storageGroup)?.activeEpoch !== null;
  const wasSuspended = Object.hasOwn(member(document?.storageGroups ?? {}, storageGroup)?.suspended ?? {}, copy);
  const answer = await (isPlanned ? cluster.handOff(storageGroup, copy) : cluster.force(storageGroup, copy, isSetBack));
  if (answer.kind !== 'moved') {
    const cannot = `activate the copy of ${storageGroup} on ${copy}`;
    throw answer.kind === 'unknown'
      ? new Problem(
          'OutcomeUnknown',
          `Cannot tell whether it was possible to ${cannot}: ${answer.reason}. Look, then try again.`,
        )
      : new Problem(
          'ActivationRefused',
          `Cannot ${cannot}: ${answer.reason}. Get-ClusteredMailboxServerStatus says more.`,
        );
  }
  if (isPlanned) {
    cluster.nudge();
    await copies.whenActive(storageGroup, copy);
  }
  // The register has resumed it with the takeover. Its process would not follow later, unless it is told.
  if (wasSuspended) await copies.remote(storageGroup, copy).setSuspended(null);
  return {};
}
