/** Records in the register what a copy has learned by comparing logs, so that it outlives the copy's process. */
import { neededLevel } from '../../base/format-levels.ts';
import { compose } from '../register/changes.ts';
import { formatLevelOf } from '../register/format-level.ts';
import type { RegisterDocument } from '../register/register-document.ts';
import { noteCompared, recordFork } from '../register/rollback-findings.ts';
import type { CopyResource } from './copy-resource.ts';
import type { NodeSession } from './node-session.ts';

/** Called at every look at the register; does nothing if `seen` has it all. */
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
  if (resource.isReporting || formatLevelOf(seen) < neededLevel.rollbacks || reported(seen) === undefined) return;
  resource.isReporting = true;
  try {
    await session.change(reported);
  } finally {
    resource.isReporting = false;
  }
}
