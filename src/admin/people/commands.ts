/** The commands on mailboxes, groups, rights and the LDAP directory. */
import type { Command } from '../command.ts';
import { addAdPermission } from './commands/add-ad-permission.ts';
import { addDistributionGroupMember } from './commands/add-distribution-group-member.ts';
import { connectMailbox } from './commands/connect-mailbox.ts';
import { exportMailbox } from './commands/export-mailbox.ts';
import { getAdPermission } from './commands/get-ad-permission.ts';
import { getDistributionGroup } from './commands/get-distribution-group.ts';
import { getDistributionGroupMember } from './commands/get-distribution-group-member.ts';
import { getLdapDirectory } from './commands/get-ldap-directory.ts';
import { getMailbox } from './commands/get-mailbox.ts';
import { getRecoverableItems } from './commands/get-recoverable-items.ts';
import { importMailbox } from './commands/import-mailbox.ts';
import { moveMailbox } from './commands/move-mailbox.ts';
import { newDistributionGroup } from './commands/new-distribution-group.ts';
import { newMailbox } from './commands/new-mailbox.ts';
import { removeAdPermission } from './commands/remove-ad-permission.ts';
import { removeDistributionGroup } from './commands/remove-distribution-group.ts';
import { removeDistributionGroupMember } from './commands/remove-distribution-group-member.ts';
import { removeLdapDirectory } from './commands/remove-ldap-directory.ts';
import { removeMailbox } from './commands/remove-mailbox.ts';
import { restoreMailbox } from './commands/restore-mailbox.ts';
import { restoreRecoverableItems } from './commands/restore-recoverable-items.ts';
import { setDistributionGroup } from './commands/set-distribution-group.ts';
import { setLdapDirectory } from './commands/set-ldap-directory.ts';
import { setMailbox } from './commands/set-mailbox.ts';
import { testLdapDirectory } from './commands/test-ldap-directory.ts';

export const peopleCommands: readonly Command[] = [
  addAdPermission,
  addDistributionGroupMember,
  connectMailbox,
  exportMailbox,
  getAdPermission,
  getDistributionGroup,
  getDistributionGroupMember,
  getLdapDirectory,
  getMailbox,
  getRecoverableItems,
  importMailbox,
  moveMailbox,
  newDistributionGroup,
  newMailbox,
  removeAdPermission,
  removeDistributionGroup,
  removeDistributionGroupMember,
  removeLdapDirectory,
  removeMailbox,
  restoreMailbox,
  restoreRecoverableItems,
  setDistributionGroup,
  setLdapDirectory,
  setMailbox,
  testLdapDirectory,
];
