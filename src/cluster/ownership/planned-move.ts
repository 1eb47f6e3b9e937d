/**
 * A planned move of one active storage group (case 16): drain the log to the target, then hand over in the register.
 * decisions/hand-off.ts decides whether the move is allowed.
 */
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { moveTo } from '../register/failover/changes.ts';
import { withPastFailover } from '../register/failover/past-failovers.ts';
import type { ClusterTiming } from '../timing.ts';
import type { CopyResource } from './copy-resource.ts';
import type { NodeSession } from './node-session.ts';
import type { SteppingDown } from './stepping-down.ts';

export type MoveResponse =
  { readonly kind: 'moved' } | { readonly kind: 'not-moved' | 'unknown'; readonly reason: string };

export interface PlannedMoveOptions {
  readonly host: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timing: ClusterTiming;
  readonly session: NodeSession;
  readonly steppingDown: SteppingDown;
}

export class PlannedMove {
  readonly #options: PlannedMoveOptions;

  constructor(options: PlannedMoveOptions) {
    this.#options = options;
  }

  async move(resource: CopyResource | undefined, target: string): Promise<MoveResponse> {
    if (resource?.active === undefined)
      return { kind: 'not-moved', reason: `it is not active on ${this.#options.host}` };
    if (resource.isBusy) return { kind: 'not-moved', reason: 'another change is in progress' };
    const { epoch } = resource.active;
    return resource.whileBusy(() => this.#drainAndMove(resource, epoch, target));
  }

  async #drainAndMove(resource: CopyResource, epoch: number, target: string): Promise<MoveResponse> {
    const { host, clock, session, steppingDown } = this.#options;
    const { storageGroup, control, copy: from } = resource;
    const startedMs = clock.monotonicMs();
    if (!(await this.#drained(resource, target))) {
      resume(resource, epoch);
      const { mayBeMounted, failedMessage } = control.view();
      const fault = mayBeMounted === true ? failedMessage?.replace(/\.$/, '') : undefined;
      return { kind: 'not-moved', reason: fault ?? `${target} failed or did not receive the whole log in time` };
    }
    const { durableLsn: lsn, generation } = control.view();
    const claim = { storageGroup, host, epoch, target, hint: { lsn, generation } };
    const story = { storageGroup, epoch: epoch + 1, from, to: target, how: 'move', lossy: null } as const;
    const outcome = await session.change((document) => {
      const moved = moveTo(document, claim);
      const silentMs = clock.monotonicMs() - startedMs;
      return moved && withPastFailover(moved, { ...story, atMs: clock.wallMs(), silentMs });
    });
    // The service has already seen the new epoch and made this copy step down.
    if (outcome.kind === 'changed') return { kind: 'moved' };
    if (outcome.kind === 'unknown') {
      // Stepping down is safe either way: if the move did not happen, this host activates its copy again.
      await steppingDown.stepDown(resource, 'the outcome of its move is not known');
      return { kind: 'unknown', reason: outcome.reason };
    }
    resume(resource, epoch);
    return {
      kind: 'not-moved',
      reason: outcome.kind === 'unavailable' ? outcome.reason : `${target} may not become its active copy`,
    };
  }

  async #drained(resource: CopyResource, target: string): Promise<boolean> {
    const { logger, timing } = this.#options;
    try {
      return await resource.control.drain(target, timing.drainTimeoutMs);
    } catch (error) {
      logger.warn({ storageGroup: resource.storageGroup, target, error: messageOf(error) }, 'copy not drained');
      return false;
    }
  }
}

function resume(resource: CopyResource, epoch: number): void {
  if (resource.active?.epoch === epoch) resource.control.resume(epoch);
}
