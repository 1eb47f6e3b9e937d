/** What the commands that make a storage group are told about shared storage, and what they refuse of it. */
import { Problem } from '../base/problem.ts';
import { FIFTH_LEVEL, formatLevelOf } from '../cluster/register/format-level.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import { mustWriteThirdLevel } from './local-copy.ts';
import { attachCommand, detachCommand, fenceCommand, fenceOf, name } from './schemas.ts';
import { refused, type SharedStorage } from './storage-group-list.ts';

export function sharedStorageParameters() {
  return {
    SharedStoragePath: name(
      'A new folder on storage that all these machines reach by this path: they have one set of files there, and no copies.',
    ).optional(),
    FenceCommand: fenceCommand.optional(),
    AttachCommand: attachCommand.optional(),
    DetachCommand: detachCommand.optional(),
  };
}

type Given = { readonly [Name in keyof ReturnType<typeof sharedStorageParameters>]?: string | undefined };

/** Undefined: it has copies. Problem('StorageGroupRefused' | 'FormatLevelTooLow') */
export function sharedStorageOf(
  document: RegisterDocument,
  storageGroup: string,
  given: Given,
): SharedStorage | undefined {
  const { SharedStoragePath: folder, AttachCommand: attach, DetachCommand: detach } = given;
  if (folder === undefined) {
    const stray = (['FenceCommand', 'AttachCommand', 'DetachCommand'] as const).find((key) => given[key] !== undefined);
    if (stray === undefined) return undefined;
    throw refused(storageGroup, 'make', `-${stray} is for shared storage. Give -SharedStoragePath too`);
  }
  const shared = { folder, fence: fenceOf(given.FenceCommand ?? '') };
  if (attach === undefined && detach === undefined) {
    mustWriteThirdLevel(document, `Cannot make ${storageGroup} on shared storage`);
    return shared;
  }
  if (attach === undefined || detach === undefined)
    throw refused(storageGroup, 'make', '-AttachCommand and -DetachCommand go together. Give both');
  const level = formatLevelOf(document);
  if (level >= FIFTH_LEVEL) return { ...shared, attachment: { attach, detach } };
  throw new Problem(
    'FormatLevelTooLow',
    `Cannot make ${storageGroup} on an attached file system: that needs format level ${FIFTH_LEVEL}, and the cluster writes at ${level}. When every host is updated, run Set-ClusterVersion.`,
  );
}
