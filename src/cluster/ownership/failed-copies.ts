/**
 * Gives up storage groups whose owning copy on this host cannot serve. The host renews one lease for all its copies, so
 * no other host would see that lease expire. It happens automatically after a process has died (case 18), and on an
 * administrator's command where no other copy may activate itself.
 */
import type { Clock } from '../../base/clock.ts';
import type { RequestResult } from '../copy-control.ts';
import { hasPossibleSuccessor } from '../decisions/failover.ts';
import { decideRestart } from '../decisions/restart.ts';
import { hasFailoverTarget, type StorageGroupRecord } from '../register/register-document.ts';
import type { ClusterTiming } from '../timing.ts';
import type { CopyResource } from './copy-resource.ts';
import type { SteppingDown } from './stepping-down.ts';

/** Per copy. */
const MAX_REMEMBERED_DEATHS = 16;

export interface FailedCopiesOptions {
  readonly clock: Clock;
  readonly timing: ClusterTiming;
  readonly steppingDown: SteppingDown;
  readonly groupOf: (resource: CopyResource) => StorageGroupRecord | undefined;
  /** Whether another copy of the same storage group on this host is active, or about to be. */
  readonly hasBusySibling: (resource: CopyResource) => boolean;
}

export interface Death {
  /** The process was killed because it made no progress. */
  readonly hasHung: boolean;
  /** The epoch under which it served, if it did. */
  readonly epoch: number | undefined;
}

export class FailedCopies {
  readonly #options: FailedCopiesOptions;
  /** By copy and storage group. */
  readonly #dead = new Map<string, { readonly resource: CopyResource; readonly deathsMs: readonly number[] }>();

  constructor(options: FailedCopiesOptions) {
    this.#options = options;
  }

  lastResource(key: string): CopyResource | undefined {
    return this.#dead.get(key)?.resource;
  }

  /** `resource` is already detached. If the result is 'give-up', that change has been sent to the register. */
  async died(
    key: string,
    resource: CopyResource,
    { hasHung, epoch: servedEpoch }: Death,
  ): Promise<'restart' | 'give-up'> {
    const { clock, timing, steppingDown, groupOf } = this.#options;
    const nowMs = clock.monotonicMs();
    const deathsMs = [...(this.#dead.get(key)?.deathsMs ?? []), nowMs].slice(-MAX_REMEMBERED_DEATHS);
    this.#dead.set(key, { resource, deathsMs });
    const group = groupOf(resource);
    // A failover in async may lose data, so it is worthwhile only where a restart is unlikely to help.
    const inherits = servedEpoch === undefined || hasHung ? hasPossibleSuccessor : hasFailoverTarget;
    const isInherited = group !== undefined && inherits(group, resource.copy);
    const decision = decideRestart({ deathsMs, nowMs, hasHung, hasSuccessor: isInherited }, timing);
    const epoch = servedEpoch ?? this.#idleEpoch(resource);
    if (decision === 'give-up' && epoch !== undefined)
      await steppingDown.giveUp(resource, epoch, hasHung ? 'its process hung' : 'its process died again');
    return decision;
  }

  /** For Restore-StorageGroupCopy. A copy that could serve is not overruled. */
  async release(resource: CopyResource): Promise<RequestResult> {
    const { state, failedMessage } = resource.control.view();
    const epoch = resource.active?.epoch ?? (resource.isBusy ? undefined : this.#idleEpoch(resource));
    const hasFailed =
      state === 'failed' || resource.isDetached || (state === 'starting' && resource.active === undefined);
    if (epoch === undefined || !hasFailed) return 'refused';
    const reason = failedMessage ?? 'its process does not start';
    return await this.#options.steppingDown.giveUpFailed(resource, epoch, reason);
  }

  /** The epoch under which the register names a copy that does not serve, such as one that dies at each start. */
  #idleEpoch(resource: CopyResource): number | undefined {
    const group = this.#options.groupOf(resource);
    return group?.active === resource.copy && !this.#options.hasBusySibling(resource) ? group.epoch : undefined;
  }
}
