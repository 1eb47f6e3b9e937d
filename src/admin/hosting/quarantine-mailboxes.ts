/** Finds the mailboxes of the spam quarantine. They hold all customers' mail, so no customer may administer one. */
import { Problem } from '../../base/problem.ts';
import { organisationOf } from '../../cluster/register/organisation.ts';
import { quarantineMethods } from '../../copy-api/quarantine-methods.ts';
import { isInDomains } from '../../mail/domains.ts';
import type { AdminContext } from '../context.ts';
import { askEach } from '../each-storage-group.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';

/** The storage groups that may have such a mailbox. Once one was chosen, the mail policy is never empty again. */
export async function quarantineGroups(context: AdminContext): Promise<readonly StorageGroup[]> {
  const document = await context.register();
  return organisationOf(document).policy === undefined ? [] : storageGroupsOf(document);
}

/** The present one, and earlier ones, which may have held messages or deleted items. */
export async function quarantineMailboxes(context: AdminContext) {
  const { answers, silent } = await askEach(await quarantineGroups(context), async ({ name }) =>
    (await context.askActiveCopy(name, quarantineMethods.mailboxes, undefined)).map((each) => ({
      ...each,
      storageGroup: name,
    })),
  );
  for (const { group, problem } of silent)
    context.reportProgress(`Warning: a spam quarantine in ${group.identity} is not considered. ${problem.message}`);
  return answers.flat();
}

/** `domains` are about to get an administrator. Problem('QuarantineInUse') */
export async function refuseQuarantineDomain(context: AdminContext, domains: readonly string[]): Promise<void> {
  const exposed = (await quarantineMailboxes(context)).find(({ address }) => isInDomains(domains, address));
  if (exposed === undefined) return;
  throw new Problem(
    'QuarantineInUse',
    `Cannot bind an administrator to the domain of ${exposed.address}: that mailbox has held the spam quarantine of all domains. Give it an address in another domain with Set-Mailbox -PrimarySmtpAddress.`,
  );
}
