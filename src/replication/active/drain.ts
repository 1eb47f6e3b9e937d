/**
 * The wait of a planned move (case 16): the active copy refuses changes until the target holds the whole log. Clients
 * wait meanwhile, so the move is aborted as soon as the target fails, by the limits that apply to a commit.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import { shrinkPolicy } from '../limits.ts';
import { POLL_INTERVAL_MS } from '../maintenance/adaptive-poller.ts';

export interface DrainState {
  readonly endLsn: number;
  readonly durableLsn: number;
  /** Undefined while the target is not connected. */
  readonly targetLsn: number | undefined;
  /** False if the target has not connected in this epoch yet: after another move, it is about to. */
  readonly wasConnected: boolean;
}

/** True once the log is durable on both sides. `state` returns undefined when the copy is no longer active. */
export async function drain(clock: Clock, timeoutMs: number, state: () => DrainState | undefined): Promise<boolean> {
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  let progress = { lsn: state()?.targetLsn, atMs: clock.monotonicMs() };
  let connectedMs = progress.atMs;
  for (let now = state(); now !== undefined && clock.monotonicMs() < deadlineMs; now = state()) {
    const { endLsn, durableLsn, targetLsn, wasConnected } = now;
    if (Math.min(targetLsn ?? 0, durableLsn) >= endLsn) return true;
    const nowMs = clock.monotonicMs();
    if (targetLsn !== undefined) connectedMs = nowMs;
    // A target that has caught up with this disk is waiting for it, and has not failed.
    if (targetLsn !== undefined && (targetLsn > (progress.lsn ?? 0) || targetLsn >= durableLsn))
      progress = { lsn: targetLsn, atMs: nowMs };
    const { absentCopyMs, firstConnectionMs, slowCopyMs } = shrinkPolicy(clock);
    const isGone = nowMs - connectedMs >= (wasConnected ? absentCopyMs : firstConnectionMs);
    if (isGone || nowMs - progress.atMs >= slowCopyMs) return false;
    await sleep(clock, POLL_INTERVAL_MS / 5);
  }
  return false;
}
