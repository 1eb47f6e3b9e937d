/**
 * Publishes the hint, the end of the active copy's log, in the register. The hint distinguishes a disk that has lost
 * records from one that never had more (cluster/decisions/mount.ts).
 */
import { messageOf, Problem } from '../../base/problem.ts';
import type { LogPosition } from '../../cluster/register/register-document.ts';
import type { CopyOptions } from '../copy-options.ts';

export type Publisher = Pick<CopyOptions, 'requests' | 'storageGroup' | 'logger'>;

/** The hint is sent with the next lease renewal. The caller does not wait for it. */
export function publishHint({ requests, storageGroup, logger }: Publisher, epoch: number, hint: LogPosition): void {
  requests.publishHint(storageGroup, epoch, hint).catch((error: unknown) => {
    logger.warn({ reason: messageOf(error) }, 'the end of the log could not be published');
  });
}

/**
 * Must succeed before the copy serves. Without any hint, an empty disk would look like a new storage group and start
 * over with no loss recorded. Without a hint of this epoch, a new disk that a replaced active copy has filled would
 * look complete (C10). Problem('CannotActivate')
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
