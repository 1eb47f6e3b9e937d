/** The further operations of a sequence with a mail policy. */
export { bindAdministrator, removeAdministrators, setCustomer } from './customer-operations.ts';
export { addDirectoryAlias } from './directory.ts';
export { blockDomain, blockPest, changeList, failOverWithProbes, setScript } from './mail-operations.ts';
export { addRules, changeRule, takeJournal } from './rule-operations.ts';
