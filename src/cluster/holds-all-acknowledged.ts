/** Whether the register shows that activating a copy loses nothing. Only then does it need nothing from the archive. */
import type { CopyView } from './copy-control.ts';
import type { StorageGroupRecord } from './register/register-document.ts';

export function holdsAllAcknowledged(group: StorageGroupRecord, copy: string, view: CopyView | undefined): boolean {
  if (group.sharedStorage) return true;
  return group.inSync.includes(copy) && view?.restored !== true && (view?.durableLsn ?? 0) >= group.hint.lsn;
}
