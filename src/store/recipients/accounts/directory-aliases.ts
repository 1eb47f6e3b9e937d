/**
 * The addresses that the user directory gives to a mailbox, as front ends last reported them. They say who the owner is
 * in meetings, identities and commands, but reserve no address and route no mail. They are one of the mailbox's
 * settings, so they move with it.
 */
import { canonicalAddress } from '../../../mail/address.ts';
import type { ChangePort } from '../../change-port.ts';
import type { Mailbox } from '../../mail-types.ts';
import { planMailboxSettings } from '../../mailbox-settings/plan-settings.ts';

export interface DirectoryAliases {
  of(mailboxId: number): readonly string[];
  ownersOf(alias: string): readonly Mailbox[];
  /** Pages through the mailboxes that have directory aliases. */
  after(afterId: number, limit: number): readonly Mailbox[];
  /** Replaces the aliases of the mailbox at `address`, if there is one. Every other mailbox loses these aliases. */
  set(address: string | null, aliases: readonly string[]): Promise<void>;
}

export function directoryAliases(port: ChangePort): DirectoryAliases {
  const of = (mailboxId: number) => port.state().queries.settings.of(mailboxId).directoryAliases ?? [];
  const ownersOf = (alias: string): Mailbox[] => {
    const { queries } = port.state();
    return queries.settings
      .withItem('directoryAliases', canonicalAddress(alias))
      .flatMap((id) => queries.mailboxById(id) ?? []);
  };
  const write = (mailboxId: number, aliases: readonly string[]): void => {
    const state = port.state();
    const settings = { ...state.queries.settings.of(mailboxId), directoryAliases: aliases.length > 0 ? aliases : null };
    const facts = planMailboxSettings(state, mailboxId, settings);
    if (facts.length > 0) port.record(facts);
  };
  return {
    of,
    ownersOf,
    after(afterId, limit) {
      const { queries } = port.state();
      const next = (id: number) => queries.settings.nextWithAny(['directoryAliases'], id);
      const found: Mailbox[] = [];
      for (let id = next(afterId); id !== undefined && found.length < limit; id = next(id)) {
        const mailbox = queries.mailboxById(id);
        if (mailbox !== undefined) found.push(mailbox);
      }
      return found;
    },
    set: (address, given) =>
      port.change(({ queries }) => {
        const aliases = [...new Set(given.map(canonicalAddress))].sort();
        const ownerId = address === null ? undefined : queries.mailboxByAddress(address)?.id;
        for (const { id } of aliases.flatMap(ownersOf))
          if (id !== ownerId)
            write(
              id,
              of(id).filter((each) => !aliases.includes(each)),
            );
        if (ownerId !== undefined)
          write(
            ownerId,
            aliases.filter((each) => queries.mailboxByAddress(each) === undefined),
          );
      }),
  };
}
