/** Requests about which directory user a mailbox belongs to (store/recipients/accounts/identities.ts). */
import { isProblem } from '../../base/problem.ts';
import { call, type RequestOf } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import type { AddressHolder, UnboundMailbox } from '../../store/recipients/accounts/identities.ts';
import type { FoundMailbox } from '../locator.ts';

export interface FoundHolder extends AddressHolder, FoundMailbox {
  /** Its recorded aliases in the user directory. */
  readonly aliases?: readonly string[] | undefined;
}

export interface Holders {
  /** The mailbox that is bound to the identity. */
  readonly own: FoundMailbox | undefined;
  /** The mailboxes that have one of the addresses, in the order of the addresses. */
  readonly holders: readonly FoundHolder[];
  /** Every storage group has answered. */
  readonly isWhole: boolean;
}

/** The mailboxes that have these addresses or this identity. `waitMs`: how long to wait for an active copy. */
export async function askForHolders(
  finders: readonly CopyFinder[],
  request: { readonly identity: string | null; readonly addresses: readonly string[] },
  waitMs: number,
): Promise<Holders> {
  const responses = await Promise.all(finders.map((finder) => askOne(finder, request, waitMs)));
  const heard = responses.filter((response) => response !== undefined);
  const [own] = heard.flatMap(({ finder, own: address }) => (address === null ? [] : { finder, address }));
  const all = heard.flatMap(({ finder, holders }) => holders.map((holder) => ({ ...holder, finder })));
  const holders = request.addresses.flatMap((address) => all.filter((each) => each.address === address));
  return { own, holders, isWhole: heard.length === responses.length };
}

async function askOne(finder: CopyFinder, request: RequestOf<typeof mailMethods.holders>, waitMs: number) {
  const response = await tryActive(finder, mailMethods.holders, request, { waitMs });
  return response && { ...response, finder };
}

/** Returns false if the change was not made, or its outcome is unknown. */
export async function changeIdentity(
  change: RequestOf<typeof mailMethods.changeIdentity>['change'],
  { finder, address }: FoundMailbox,
  identity: string,
  within: Pick<RequestOf<typeof mailMethods.changeIdentity>, 'room'> = {},
): Promise<boolean> {
  const copy = finder.active();
  try {
    if (copy !== undefined) await call(copy.rpc, mailMethods.changeIdentity, { change, address, identity, ...within });
    return copy !== undefined;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return false;
  }
}

/** The next page of unbound mailboxes. Undefined if no copy is active. Throws the channel's Problems. */
export async function askForUnbound(
  finder: CopyFinder,
  afterId: number,
): Promise<readonly UnboundMailbox[] | undefined> {
  const copy = finder.active();
  return copy && (await call(copy.rpc, mailMethods.unboundMailboxes, { afterId })).mailboxes;
}
