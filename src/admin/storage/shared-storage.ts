/** The shared storage parameters of the commands that create a storage group, and their validation. */
import { attachCommand, detachCommand, fenceCommand, fenceOf, name } from '../parameters/schemas.ts';
import { refused, type SharedStorage } from './storage-group-list.ts';

export function sharedStorageParameters() {
  return {
    SharedStoragePath: name(
      'A new folder on storage that all these machines reach at this path: they share one set of files, and have no copies.',
    ).optional(),
    FenceCommand: fenceCommand.optional(),
    AttachCommand: attachCommand.optional(),
    DetachCommand: detachCommand.optional(),
  };
}

type Given = { readonly [Name in keyof ReturnType<typeof sharedStorageParameters>]?: string | undefined };

/** Undefined if the storage group has copies instead. Problem('StorageGroupRefused') */
export function sharedStorageOf(storageGroup: string, given: Given): SharedStorage | undefined {
  const { SharedStoragePath: folder, AttachCommand: attach, DetachCommand: detach } = given;
  if (folder === undefined) {
    const stray = (['FenceCommand', 'AttachCommand', 'DetachCommand'] as const).find((key) => given[key] !== undefined);
    if (stray === undefined) return undefined;
    throw refused(storageGroup, 'create', `-${stray} is for shared storage. Give -SharedStoragePath too`);
  }
  const shared = { folder, fence: fenceOf(given.FenceCommand ?? '') };
  if (attach === undefined && detach === undefined) return shared;
  if (attach === undefined || detach === undefined)
    throw refused(storageGroup, 'create', '-AttachCommand and -DetachCommand go together. Give both');
  return { ...shared, attachment: { attach, detach } };
}
