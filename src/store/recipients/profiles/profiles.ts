/** The profiles of a mounted storage group's mailboxes. Commands change them with `Recipients.change`. */
import type { DirectoryProfile, Profile } from '../../../mail/profile.ts';
import type { ChangePort } from '../../change-port.ts';
import { MAILBOXES_PER_TURN } from '../../limits.ts';
import { isLocal } from '../accounts/identities.ts';
import { type ProfileImport, planImport } from './plan-profile.ts';

/** A mailbox that the user directory has a say over. `identity` is null until it is bound. */
export interface ImportingMailbox {
  readonly guid: string;
  readonly address: string;
  readonly identity: string | null;
  readonly imported?: DirectoryProfile | undefined;
}

export interface Profiles {
  of(mailboxId: number): Profile | undefined;
  /** In Base64, and '' if there is none. */
  photoOf(mailboxId: number): string;
  /** One page, which may be empty. There are none below the format level for profiles. */
  importing(afterId: number): { readonly mailboxes: readonly ImportingMailbox[]; readonly next: number | null };
  /** Does nothing if the mailbox has left, or has another owner by now. */
  import(mailbox: Omit<ImportingMailbox, 'imported'>, read: ProfileImport): Promise<void>;
}

export function storedProfiles(port: ChangePort): Profiles {
  const rows = () => port.state().queries.profiles;
  const identityOf = (id: number) => port.state().queries.identities.identityOf(id) ?? null;
  return {
    of: (mailboxId) => rows().of(mailboxId).profile,
    photoOf: (mailboxId) => rows().photoOf(mailboxId).toString('base64'),
    importing: (afterId) => {
      if (!rows().exist) return { mailboxes: [], next: null };
      const state = port.state();
      const { mailboxes: all, next = null } = state.queries.mailboxRows.byId(afterId, MAILBOXES_PER_TURN);
      const mailboxes = all
        .filter((mailbox) => !isLocal(state, mailbox))
        .map(({ id, guid, address }) => ({
          guid,
          address,
          identity: identityOf(id),
          imported: rows().of(id).imported,
        }));
      return { mailboxes, next };
    },
    import: ({ guid, address, identity }, read) =>
      port.change((state) => {
        const mailbox = state.queries.mailboxByAddress(address);
        if (mailbox?.guid !== guid || isLocal(state, mailbox) || identityOf(mailbox.id) !== identity) return;
        const facts = planImport(state, mailbox.id, read);
        if (facts.length > 0) port.record(facts);
      }),
  };
}
