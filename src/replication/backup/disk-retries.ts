/**
 * Repeats one step of a backup or a restore after a disk error. Backups often lie on a network share, which may be
 * away for a minute, and hours of finished work must not be lost to that.
 */
import { retry } from '../../base/async/retry.ts';
import type { Clock } from '../../base/clock.ts';
import { errorCode, isProblem, type Problem } from '../../base/problem.ts';
import { SECOND_MS } from '../../base/units.ts';

const RETRY_PAUSES_S: readonly number[] = [1, 2, 4, 8, 15, 30, 30, 30];

export interface DiskRetries {
  readonly clock: Clock;
  onProgress(line: string): void;
}

/** `step` must start from its beginning: after a failed sync, nothing that it wrote can be trusted. */
export function retryDiskErrors<T>(
  options: DiskRetries,
  step: () => Promise<T>,
  mayRetry: () => boolean = () => true,
): Promise<T> {
  return retry(options.clock, step, (error, retries) => {
    const pauseS = RETRY_PAUSES_S[retries];
    if (pauseS === undefined || !isProblem(error) || !mayPass(error) || !mayRetry()) return undefined;
    options.onProgress(`${error.message} Retrying in ${pauseS} s.`);
    return pauseS * SECOND_MS;
  });
}

/** A full disk or a missing permission needs an administrator. */
function mayPass({ code, cause }: Problem): boolean {
  return (
    code === 'TooManyFiles' || (code === 'DiskFailed' && !['EACCES', 'EPERM', 'EROFS'].includes(errorCode(cause) ?? ''))
  );
}
