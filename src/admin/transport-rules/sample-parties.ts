/** Looks up for Test-TransportRule what a hub knows about a sender and the recipients. */
import { type AskCopy, expandGroup } from '../../copy-api/groups/group-expansion.ts';
import { areSeparated } from '../../mail/customers.ts';
import type { MessageStructure } from '../../mail/message/mime.ts';
import { domainOf } from '../../mail/transit/outgoing.ts';
import {
  authorsIn,
  identityOf,
  identityTest,
  type Party,
  type RuledMessage,
} from '../../mail/transport-rules/evaluation.ts';
import type { UserScope } from '../../mail/transport-rules/rule.ts';
import type { AdminContext } from '../context.ts';
import { customersOf } from '../hosting/domain-owners.ts';
import { storageGroupsOf } from '../objects.ts';
import { isOutside, recipientsAt } from '../recipients/members-and-forwarding.ts';

interface SampleEnvelope {
  readonly Sender: string;
  readonly Recipients: readonly string[];
  readonly FromScope: UserScope;
}

export async function partiesOf(
  context: AdminContext,
  { Sender, Recipients, FromScope }: SampleEnvelope,
  parsed: MessageStructure,
) {
  const addresses = [...Recipients, Sender, ...authorsIn(parsed)];
  const untagged = addresses.map((address) => address.replace(/(?<=.)\+[^@]*@/, '@'));
  const found = await recipientsAt(context, [...addresses, ...untagged]);
  const all = addresses.map((address, index) =>
    identityOf(address, (found[index] ?? found[index + addresses.length])?.mailbox.guid),
  );
  const domainsOf = (address: string) => (isOutside(context, address) ? [] : [domainOf(address)]);
  return {
    sender: {
      identities: all.slice(Recipients.length),
      domains: FromScope === 'InOrganization' ? domainsOf(Sender) : [],
    },
    recipients: all
      .slice(0, Recipients.length)
      .map((each): Party => ({ identities: [each], domains: domainsOf(each.address) })),
  };
}

export async function membershipIn(
  context: AdminContext,
  groups: readonly string[],
): Promise<RuledMessage['isMember']> {
  const copies = storageGroupsOf(await context.register()).map(
    ({ name }): AskCopy =>
      (method, request) =>
        context.askActiveCopy(name, method, request),
  );
  const tests = new Map<string, ReturnType<typeof identityTest>>();
  for (const group of groups) tests.set(group, identityTest((await expandGroup(group, copies)).members));
  return (group, identity) => tests.get(group)?.(identity) === true;
}

/** To a domain administrator, other customers look like external domains. */
export async function customerTest(context: AdminContext): Promise<RuledMessage['isSameCustomer']> {
  const customers = customersOf(await context.register());
  return (one, other) => !areSeparated(customers, one, other);
}
