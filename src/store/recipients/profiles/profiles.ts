/** The profiles of a mounted storage group's mailboxes. Commands change them with `Recipients.change`. */
import type { Profile } from '../../../mail/profile.ts';
import type { ChangePort } from '../../change-port.ts';

export interface Profiles {
  of(mailboxId: number): Profile | undefined;
  /** In Base64, and '' if there is none. */
  photoOf(mailboxId: number): string;
}

export function storedProfiles(port: ChangePort): Profiles {
  const rows = () => port.state().queries.profiles;
  return {
    of: (mailboxId) => rows().of(mailboxId).profile,
    photoOf: (mailboxId) => rows().photoOf(mailboxId).toString('base64'),
  };
}
