/** The commands on the archive. */
export { disableArchive } from './commands/disable-archive.ts';
export { enableArchive } from './commands/enable-archive.ts';
export { getArchive } from './commands/get-archive.ts';
export { setArchive } from './commands/set-archive.ts';
export { testArchive } from './commands/test-archive.ts';
