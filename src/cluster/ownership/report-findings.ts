/** Records in the register what a copy has found by comparing logs, and that it has closed shared files. */
import { closeFiles, compose } from '../register/failover/changes.ts';
import { noteCompared, recordFork } from '../register/failover/rollback-findings.ts';
import { member, type RegisterDocument } from '../register/register-document.ts';
import type { CopyResource } from './copy-resource.ts';
import type { NodeSession } from './node-session.ts';

/** Called at every poll, so that findings outlive the copy's process. Does nothing if `seen` has them all. */
export async function reportFindings(
  resource: CopyResource,
  seen: RegisterDocument,
  { session, wallMs }: { readonly session: NodeSession; readonly wallMs: number },
): Promise<void> {
  const { storageGroup, copy } = resource;
  const { fork, verifiedEpoch: epoch = 0 } = resource.control.view();
  const foundMs = Math.max(0, Math.floor(wallMs));
  const reported = (document: RegisterDocument): RegisterDocument | undefined =>
    compose(document, [
      (current) => fork && recordFork(current, storageGroup, { ...fork, holder: copy, foundMs }),
      (current) => noteCompared(current, { storageGroup, copy, epoch }),
    ]);
  if (resource.isReporting || reported(seen) === undefined) return;
  resource.isReporting = true;
  try {
    await session.change(reported);
  } finally {
    resource.isReporting = false;
  }
}

/**
 * On shared storage, records that the process which had the files open has ended, even if it belonged to an earlier
 * run. Returns undefined if there is nothing to record.
 */
export function reportClosedFiles(
  resource: CopyResource,
  seen: RegisterDocument,
  session: NodeSession,
): Promise<unknown> | undefined {
  const { storageGroup, copy } = resource;
  const group = member(seen.storageGroups, storageGroup);
  const isStill = resource.active === undefined && !resource.isBusy && resource.control.view().isClosed === true;
  if (!isStill || group?.openedBy?.includes(copy) !== true || group.active === copy) return undefined;
  const claim = { storageGroup, copy, epoch: group.epoch };
  return resource.whileBusy(() => session.change((current) => closeFiles(current, claim)));
}
