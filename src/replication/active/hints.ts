/**
 * The active copy tells the register how far its log has come: the hint. By it a disk that has forgotten is told from
 * one that never had more (cluster/decisions/mount.ts).
 */
import { messageOf, Problem } from '../../base/problem.ts';
import type { LogPosition } from '../../cluster/register/register-document.ts';
import type { CopyOptions } from '../copy-options.ts';

export type Publisher = Pick<CopyOptions, 'requests' | 'storageGroup' | 'logger'>;

/** Rides on the next renewal of the lease, which nobody waits for here. */
export function publishHint({ requests, storageGroup, logger }: Publisher, epoch: number, hint: LogPosition): void {
  requests.publishHint(storageGroup, epoch, hint).catch((error: unknown) => {
    logger.warn({ reason: messageOf(error) }, 'the end of the log could not be published');
  });
}

/**
 * Before anything is answered. Without a hint an empty disk looks like a new storage group, and its copy would begin
 * again with no loss recorded. Without one of this epoch, a new disk that a replaced active copy has filled looks
 * whole (C10). Problem('CannotActivate')
 */
export async function publishFirstHint(publisher: Publisher, epoch: number, hint: LogPosition): Promise<void> {
  const { requests, storageGroup } = publisher;
  const response = requests.publishHint(storageGroup, epoch, hint);
  requests.nudge();
  if ((await response) === 'changed') return;
  throw new Problem(
    'CannotActivate',
    `Cannot activate this copy under epoch ${epoch}: the register has not recorded the end of its log. Activation is retried.`,
  );
}
