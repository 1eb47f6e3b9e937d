/**
 * Questions that go to every storage group. One that is dismounted, or between two owners, keeps nobody from looking at
 * the others, nor from changing what they have.
 */

import { Semaphore } from '../base/async/semaphore.ts';
import { isProblem, type Problem } from '../base/problem.ts';
import type { AdminContext } from './context.ts';
import { adminLimits } from './limits.ts';
import { type StorageGroup, storageGroupsOf } from './objects.ts';

export interface Answers<T> {
  /** Of those that have answered, in their order. */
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
 * For lists: who has not answered is named beside them. The problem of the first when none has, or when what the others
 * have is not enough: whoever is looked for may be there.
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

/** What all storage groups list. One that does not answer is named and passed over, if `mayLack` allows it. */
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

/** Undefined for a Problem. */
export async function orUndefinedOnProblem<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}
