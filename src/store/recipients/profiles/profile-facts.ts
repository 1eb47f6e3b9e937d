/** The record about a mailbox's profile (mail/profile.ts). The rules of facts.ts apply. */
import * as b from '../../../base/binary.ts';
import { neededLevel } from '../../../base/format-levels.ts';
import { id } from '../../database/fact-fields.ts';

export const profileKinds = {
  /** `json`: a StoredProfile. `photo`: null keeps the photo's bytes, and an empty value removes them. */
  ProfileSet: {
    kind: 200,
    level: neededLevel.profiles,
    fields: { mailboxId: id, json: b.string, photo: b.optional(b.bytes, null) },
  },
};
