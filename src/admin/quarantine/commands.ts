/** The commands of the spam quarantine. */
export { deleteQuarantineMessage } from './commands/delete-quarantine-message.ts';
export { getContentFilterConfig } from './commands/get-content-filter-config.ts';
export { getQuarantineMessage } from './commands/get-quarantine-message.ts';
export { previewQuarantineMessage } from './commands/preview-quarantine-message.ts';
export { releaseQuarantineMessage } from './commands/release-quarantine-message.ts';
export { setContentFilterConfig } from './commands/set-content-filter-config.ts';
