/** Sends a request to every storage group. One that is dismounted or failing over does not block the others. */

import { Semaphore } from '../base/async/semaphore.ts';
import { isProblem, type Problem } from '../base/problem.ts';
import type { AdminContext } from './context.ts';
import { adminLimits } from './limits.ts';
import { type StorageGroup, storageGroupsOf } from './objects.ts';

export interface Answers<T> {
  /** The responses, in the order of the storage groups. */
  readonly answers: readonly T[];
  readonly silent: readonly { readonly group: StorageGroup; readonly problem: Problem }[];
}

export async function askEach<T>(
  groups: readonly StorageGroup[],
  ask: (group: StorageGroup) => Promise<T>,
): Promise<Answers<T>> {
  const answers: T[] = [];
  const silent: { group: StorageGroup; problem: Problem }[] = [];
  const turns = new Semaphore(adminLimits.groupsAtOnce);
  const asked = await Promise.allSettled(groups.map((group) => turns.run(() => ask(group))));
  for (const [index, result] of asked.entries()) {
    const group = groups[index];
    if (result.status === 'fulfilled') answers.push(result.value);
    else if (group !== undefined && isProblem(result.reason)) silent.push({ group, problem: result.reason });
    else throw result.reason;
  }
  return { answers, silent };
}

/**
 * Merges the lists, and warns about storage groups that did not respond. Throws the first of their problems if none
 * responded, or if `isEnough` is false: the wanted item may be in a missing list.
 */
export async function listEach<T>(
  context: AdminContext,
  groups: readonly StorageGroup[],
  ask: (group: StorageGroup) => Promise<readonly T[]>,
  isEnough: (listed: readonly T[]) => boolean = () => true,
): Promise<readonly T[]> {
  const { answers, silent } = await askEach(groups, ask);
  if (silent[0] !== undefined && (answers.length === 0 || !isEnough(answers.flat()))) throw silent[0].problem;
  for (const { group, problem } of silent) context.reportProgress(`Not shown: ${group.identity}. ${problem.message}`);
  return answers.flat();
}

/** Merges the lists of all storage groups. One that does not respond is a warning if `mayLack`, or else an error. */
export async function listAll<T>(
  context: AdminContext,
  listIn: (context: AdminContext, groups: readonly StorageGroup[]) => Promise<readonly T[]>,
  mayLack = true,
): Promise<readonly T[]> {
  const groups = storageGroupsOf(await context.register());
  return await listEach(
    context,
    groups,
    (group) => listIn(context, [group]),
    () => mayLack,
  );
}

export async function orUndefinedOnProblem<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
