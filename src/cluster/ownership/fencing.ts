/**
 * Before a host takes over files that another one may still have open, that one must be cut off from them: a lease that
 * has run out does not hold back a write that a paused machine sends when it wakes, and plain storage refuses nothing.
 * What cuts it off is the administrator's own command, which switches the machine or its way to the storage off. Only
 * when it has succeeded the register hears that the files are closed, and the takeover goes on as any other.
 */
import { type Clock, sleep } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { hostOf } from '../copy-name.ts';
import { closeFiles } from '../register/changes.ts';
import type { StorageGroupRecord } from '../register/register-document.ts';
import type { CopyResource } from './copy-resource.ts';
import type { NodeSession } from './node-session.ts';

/** Resolves when `host` surely writes no more, however it was paused. */
export type FenceHost = (host: string, command: string) => Promise<void>;

export interface FencingOptions {
  readonly session: NodeSession;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly fence: FenceHost;
}

const RETRY_MS = 5_000;

export class Fencing {
  readonly #options: FencingOptions;

  constructor(options: FencingOptions) {
    this.#options = options;
  }

  /** `copy` may have the files open. */
  async cutOff(resource: CopyResource, group: StorageGroupRecord, copy: string): Promise<void> {
    const { fenceCommand: command, epoch } = group;
    const { storageGroup } = resource;
    const host = hostOf(copy);
    if (command === undefined) {
      resource.waitReason = `${host} may still write to the files. Start it, or power it off and run Restore-StorageGroupCopy`;
      return;
    }
    const { fence, session, clock, logger } = this.#options;
    resource.waitReason = `${host} is being fenced`;
    await resource.whileBusy(async () => {
      try {
        await fence(host, command);
        logger.warn({ storageGroup, host }, 'a host was cut off from the files');
        await session.change((document) => closeFiles(document, { storageGroup, copy, epoch }));
      } catch (error) {
        resource.waitReason = `${host} may still write to the files, and the fence command failed: ${messageOf(error)}`;
        logger.error({ storageGroup, host, reason: messageOf(error) }, 'a host could not be cut off from the files');
        await sleep(clock, RETRY_MS);
      }
    });
  }
}
