/** Corrects the recorded aliases of idle mailboxes. Mail and logins correct the others (directory-aliases.ts). */
import { isProblem } from '../../base/problem.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';
import type { FoundMailbox } from '../locator.ts';
import type { BindingParts } from './bind-mailboxes.ts';
import { changedAliases, recordAliases } from './directory-aliases.ts';
import { mailboxOfUser } from './mailbox-of-user.ts';

/** Returns false if a storage group did not respond. Problem('DirectoryAway') */
export async function reviewAliases(parts: BindingParts): Promise<boolean> {
  let isWhole = true;
  for (const finder of parts.finders.slice()) {
    const ask = (afterId: number) => tryActive(finder, mailMethods.aliasedMailboxes, { afterId });
    let some = await ask(0);
    for (; some !== undefined && some.length > 0; some = await ask(some.at(-1)?.id ?? 0))
      for (const { address, aliases } of some) await reviewOne(parts, { finder, address }, aliases);
    isWhole &&= some !== undefined;
  }
  return isWhole;
}

/** The mailbox loses its aliases unless one of its addresses leads to a user whose mailbox it is. */
async function reviewOne(parts: BindingParts, mailbox: FoundMailbox, aliases: readonly string[]): Promise<void> {
  try {
    for (const address of [mailbox.address, ...aliases]) {
      const person = (await parts.people.ownerOf(address))?.person;
      if (person === undefined) continue;
      if (address === mailbox.address && changedAliases(parts, person, aliases) === undefined) return;
      const found = await mailboxOfUser({ ...parts, purpose: 'mail', isElsewhere: true }, person, address);
      if (found === 'undecided') return;
      if (found !== 'unknown' && guidOf(found) === guidOf(mailbox)) return;
    }
    await recordAliases(parts.finders, mailbox, []);
  } catch (error) {
    if (!isProblem(error) || error.code === 'DirectoryAway') throw error;
    parts.people.tell?.(mailbox.address, error.message);
  }
}

function guidOf({ finder, address }: FoundMailbox): string | undefined {
  return finder.addresses.guidOf(address);
}
