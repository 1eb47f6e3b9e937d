/** What the domains with limits have, as commands ask for it before they let one grow (copy-api/domain-methods.ts). */
import { type DomainRoom, type DomainUse, domainUseMethod, mustFit, totalUse } from '../../copy-api/domain-methods.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import { limitsOfDomain } from '../../settings/domain-limits.ts';
import { UNLIMITED } from '../../settings/setting.ts';
import type { AdminContext } from '../context.ts';
import { type StorageGroup, storageGroupsOf } from '../objects.ts';

/** For each domain, in their order. Problem('NotActive' | …): what a silent storage group has, nobody knows. */
export async function useOfDomains(
  context: AdminContext,
  groups: readonly StorageGroup[],
  domains: readonly string[],
): Promise<readonly DomainUse[]> {
  if (domains.length === 0) return [];
  const answers = await Promise.all(groups.map(({ name }) => context.askActiveCopy(name, domainUseMethod, domains)));
  return domains.map((_, index) => totalUse(answers.map((answer) => answer[index])));
}

/** To be added to a question for `group` about the mailbox that will have `address`. Empty without limits. */
export async function roomFor(
  context: AdminContext,
  group: StorageGroup,
  address: string,
): Promise<{ readonly room?: DomainRoom }> {
  const [document, domain] = [await context.register(), domainOf(address)];
  const limits = limitsOfDomain(document.domainLimits, domain);
  if (limits === undefined) return {};
  const others = storageGroupsOf(document).filter(({ name }) => name !== group.name);
  return { room: { domain, limits, elsewhere: totalUse(await useOfDomains(context, others, [domain])) } };
}

interface Listed {
  readonly address: string;
  readonly limits?: { readonly storageBytes?: number | null };
}

/** Before the first mailbox of a list is made. Problem('DomainFull') */
export async function mustAllFit(context: AdminContext, newcomers: readonly Listed[]): Promise<void> {
  const document = await context.register();
  for (const [domain, people] of Map.groupBy(newcomers, ({ address }) => domainOf(address))) {
    const limits = limitsOfDomain(document.domainLimits, domain);
    if (limits === undefined) continue;
    const use = totalUse(await useOfDomains(context, storageGroupsOf(document), [domain]));
    const quotas = people.map((person) => person.limits?.storageBytes ?? limits.defaultQuotaBytes ?? UNLIMITED);
    const growth = { mailboxes: people.length, spaceBytes: quotas.reduce((sum, each) => sum + each, 0) };
    mustFit(`Cannot create the mailboxes of the list (${people.length})`, domain, limits, use, growth);
  }
}
