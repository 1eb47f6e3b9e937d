/**
 * Says which mailboxes and groups the transport rules name. Commands that remove, rename or open a recipient, or give a
 * domain to a customer, consult it here: a journal holds other people's mail, and must neither end nor change hands
 * unnoticed. All rules count, also for a domain administrator.
 */

import { Problem } from '../../base/problem.ts';
import { customersOf } from '../../cluster/register/configuration/customers.ts';
import { type Customers, customerOfDomain } from '../../mail/customers.ts';
import { domainOf } from '../../mail/transit/outgoing/outgoing.ts';
import { addressIn, guidIn } from '../../mail/transit/recipient-reference.ts';
import { ruleIdentity, type TransportRule } from '../../mail/transport-rules/rule.ts';
import type { AdminContext } from '../context.ts';
import { orUndefinedOnProblem } from '../each-storage-group.ts';
import type { Permission } from '../permissions.ts';
import { allRules } from './read-rules.ts';
import { unconfined } from './unconfined.ts';

interface Recipient {
  readonly guid: string;
  readonly address: string;
}

const CHOOSE_ANOTHER = 'Name another with Set-TransportRule -BlindCopyTo first';

export function copyTargetsOf({ actions }: TransportRule): readonly string[] {
  return actions.BlindCopyTo ?? [];
}

function partiesOf({ conditions, exceptions }: TransportRule): readonly string[] {
  return [conditions, exceptions].flatMap(({ From = [], FromMemberOf = [], SentTo = [], SentToMemberOf = [] }) =>
    [From, FromMemberOf, SentTo, SentToMemberOf].flat(),
  );
}

async function rulesNaming(context: AdminContext, guid: string) {
  const rules = await allRules(unconfined(context));
  const having = (referencesOf: (rule: TransportRule) => readonly string[]) =>
    rules.filter((rule) => referencesOf(rule).some((reference) => guidIn(reference) === guid));
  return { copying: having(copyTargetsOf), testing: having(partiesOf) };
}

/** A domain administrator does not learn the names of another customer's rules. */
function isShown({ caller }: AdminContext, { domain }: TransportRule): boolean {
  return domain === undefined || caller.domains?.includes(domain) !== false;
}

/**
 * Called before a removal. Only a rule that the caller can see prevents it. Otherwise one customer's rule could keep
 * the administrator of another from removing a mailbox. Problem('JournalInUse')
 */
export async function checkRemoval(context: AdminContext, { guid, address }: Recipient): Promise<void> {
  const { copying, testing } = await rulesNaming(context, guid);
  const rule = copying.find((each) => each.isEnabled && isShown(context, each));
  if (rule !== undefined)
    throw new Problem(
      'JournalInUse',
      `Cannot remove ${address}: rule ${ruleIdentity(rule)} copies mail to it. ${CHOOSE_ANOTHER}.`,
    );
  for (const each of new Set([...copying, ...testing]))
    if (isShown(context, each))
      context.reportProgress(
        `Warning: rule ${ruleIdentity(each)} names ${address}, and will not cover the next owner of that address. Check it with Get-TransportRule`,
      );
}

/** Called after a change that shows a journal's mail to others, or may keep copies from it. */
export async function warnOfJournal(context: AdminContext, { guid, address }: Recipient): Promise<void> {
  for (const rule of (await orUndefinedOnProblem(rulesNaming(context, guid)))?.copying ?? [])
    if (isShown(context, rule))
      context.reportProgress(
        `Warning: rule ${ruleIdentity(rule)} copies mail to ${address}, and this change affects those copies`,
      );
}

/**
 * Called before a change that can delete a journal's mail, or keep copies from it. It needs the role that may change
 * the rule. Problem('PermissionDenied')
 */
export async function checkJournalLimits(context: AdminContext, role: Permission, { guid, address }: Recipient) {
  if (role === 'Server Administrator') return;
  const rule = (await rulesNaming(context, guid)).copying.find(({ domain }) => domain === undefined);
  if (rule === undefined) return;
  throw new Problem(
    'PermissionDenied',
    `Cannot change the retention, hold, quota or forwarding of ${address}: the organisation's rule ${ruleIdentity(rule)} copies mail to it. Ask a Server Administrator.`,
  );
}

/** A journal's domain, and the customers, before or after a change. */
interface Place {
  readonly domain: string;
  readonly customers: Customers;
}

/** Whether a customer that does not own the rule gains access to its copies. */
export function isExposed({ domain: owner }: TransportRule, before: Place, after: Place): boolean {
  const peersOf = ({ domain, customers }: Place): ReadonlySet<string> => {
    const customer = customerOfDomain(customers, domain);
    return new Set(Object.keys(customers).filter((each) => customers[each] === customer));
  };
  const [earlier, later] = [peersOf(before), peersOf(after)];
  if (later.size === 0 || later.has(owner ?? '')) return false;
  return earlier.has(owner ?? '') || !later.isSubsetOf(earlier);
}

/** Called before a recipient gets the primary address `next`. Problem('JournalInUse') */
export async function checkRename(context: AdminContext, { guid, address }: Recipient, next: string): Promise<void> {
  if (domainOf(address) === domainOf(next)) return;
  const customers = customersOf(await unconfined(context).register());
  const [before, after] = [
    { domain: domainOf(address), customers },
    { domain: domainOf(next), customers },
  ];
  const { copying } = await rulesNaming(context, guid);
  const rule = copying.find((each) => isShown(context, each) && isExposed(each, before, after));
  if (rule === undefined) return;
  throw new Problem(
    'JournalInUse',
    `Cannot rename ${address} to ${next}: rule ${ruleIdentity(rule)} copies mail to it, which another customer could then read. ${CHOOSE_ANOTHER}.`,
  );
}

/** Called after a rule was saved. Its owner has chosen the target, so this is only a warning. */
export async function warnOfCustomersJournal(context: AdminContext, rule: TransportRule): Promise<void> {
  const customers = customersOf(await context.register());
  for (const address of rule.domain === undefined ? copyTargetsOf(rule).map(addressIn) : []) {
    const customer = customerOfDomain(customers, domainOf(address));
    if (customer !== undefined)
      context.reportProgress(
        `Warning: ${address} belongs to the customer ${customer}, whose administrators can read all copies`,
      );
  }
}
