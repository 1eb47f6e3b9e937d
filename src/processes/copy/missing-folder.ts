/** What is said of a copy whose folder is gone: by its process, and for it while it has none. */

/** Nobody recreates it unasked: where a disk is not mounted, that would fill another one. */
export function folderMissing(folder: string): string {
  return `its folder ${folder} is not there: mount its disk. If its files are lost, recreate the folder, and it is reseeded`;
}

/** Of shared storage: an empty folder is where it was to be mounted. */
export function storageMissing(folder: string): string {
  return `no log is in ${folder}, although mail was stored there: mount the shared storage on this host`;
}
