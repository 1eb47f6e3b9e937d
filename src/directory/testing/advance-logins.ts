/**
 * Passwords are checked on another thread in real time, while failed logins wait for a manual clock. The clock stops
 * during a check. Otherwise the test would spin, and the machine's speed would decide which cached entries expire.
 */
import { mock } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { ManualClock } from '../../base/testing/manual-clock.ts';
import { ImportedLogins } from '../login/imported-logins.ts';
import { PasswordCheck } from '../login/password-check.ts';

const checks = mock.method(PasswordCheck.prototype, 'isRight').mock;
const importedChecks = mock.method(ImportedLogins.prototype, 'check').mock;

/** Advances `clock` in steps until `work` has settled. */
export async function advanceLogins<T>(clock: ManualClock, stepMs: number, work: Promise<T>): Promise<T> {
  const state = { isDone: false };
  void Promise.allSettled([work]).then(() => {
    state.isDone = true;
  });
  for (await nextTurn(); !state.isDone; await nextTurn()) {
    await Promise.allSettled([...checks.calls, ...importedChecks.calls].map(async ({ result }) => await result));
    await clock.advance(stepMs);
  }
  return await work;
}
