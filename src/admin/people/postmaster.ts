/**
 * Whether somebody can read what is sent to postmaster. Mail for it is always taken
 * (mail/transit/recipient-names.ts), so nobody else notices when it lies in a mailbox that has no password: senders
 * who report a fault hear nothing, and no answer comes.
 */
import { isProblem } from '../../base/problem.ts';
import { MAX_POSTMASTER_DOMAINS } from '../../mail/limits.ts';
import { POSTMASTER, recipientNames } from '../../mail/transit/recipient-names.ts';
import { type ClusterFacts, isServing } from '../cluster-facts.ts';
import type { AdminContext } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';
import type { CheckResult } from '../watching/replication-checks.ts';
import { askDirectoryFrom, directorySettings } from './ldap-directory.ts';
import { mayLogIn } from './mailboxes.ts';

/** One for each clustered mailbox server. What cannot be asked now is no fault of this check. */
export async function postmasterChecks(context: AdminContext, facts: ClusterFacts): Promise<readonly CheckResult[]> {
  const servers = Object.entries(facts.document.clusteredMailboxServers);
  const named = servers.find(([, record]) => record.postmaster !== undefined)?.[1].postmaster;
  const fault = await postmasterFault(context, facts, named);
  return servers.map(([server]) => {
    const help = `give that mailbox a password with Set-Mailbox, or name who reads it with Set-MailboxServer ${server} -Postmaster`;
    return { server, check: 'PostmasterMailbox', error: fault && `${fault}: ${help}` };
  });
}

async function postmasterFault(
  context: AdminContext,
  facts: ClusterFacts,
  named: string | undefined,
): Promise<string | undefined> {
  const groups = storageGroupsOf(facts.document);
  if (!groups.every((group) => isServing(facts, group))) return undefined;
  const domains = context.acceptedDomains.slice(0, MAX_POSTMASTER_DOMAINS);
  const rules = { tagSeparator: '', postmaster: () => named, domains };
  const namesOf = (domain: string) => recipientNames({ localPart: POSTMASTER, domain }, rules);
  try {
    const isRead = await readers(context, groups, new Set(domains.flatMap(namesOf)));
    // The first mailbox that exists takes the mail.
    const unread = domains.find(
      (domain) => isRead.get(namesOf(domain).find((name) => isRead.has(name)) ?? '') !== true,
    );
    if (unread === undefined || (await isReadBySomebodyElse(context, namesOf(unread)))) return undefined;
    return `nobody can read mail to ${POSTMASTER}@${unread}`;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}

/** Whether one of them has his password in the LDAP directory. While that does not answer, nobody is blamed. */
async function isReadBySomebodyElse(context: AdminContext, names: readonly string[]): Promise<boolean> {
  const settings = await directorySettings(context);
  if (settings === null) return false;
  for (const name of names) {
    const { fault, found } = await askDirectoryFrom(context, context.hostName, settings, name);
    if (fault !== null || found !== null) return true;
  }
  return false;
}

/** Of the names that have a mailbox: whether somebody can log in to it. */
async function readers(
  context: AdminContext,
  groups: readonly StorageGroup[],
  names: ReadonlySet<string>,
): Promise<ReadonlyMap<string, boolean>> {
  const found = new Map<string, boolean>();
  // One after the other: each question looks at the register, which must stay free for leases.
  for (const name of names) {
    const answers = await Promise.all(groups.map((group) => mayLogIn(context, group, name)));
    const answer = answers.find((each) => each !== undefined);
    if (answer !== undefined) found.set(name, answer);
  }
  return found;
}
