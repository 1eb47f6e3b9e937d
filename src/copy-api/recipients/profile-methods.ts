/** Requests about the profiles of mailboxes (mail/profile.ts). The lists of mailboxes include all but the photos. */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, count, list, text } from '../../base/wire/schemas.ts';
import { directoryProfile, photoData, photoSchema, profileTexts } from '../../mail/profile.ts';
import { byCommands, byHubs, mailboxGuid as guid } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

const level = neededLevel.profiles;
const owned = { guid, address, identity: v.nullable(text(1_024)) };

export const profileMethods = {
  /** What is omitted is unchanged, and '' clears it. */
  set: defineMethod('set-profile', {
    ...byCommands,
    level,
    request: v.strictObject({ address, texts: v.optional(profileTexts), photo: v.optional(photoData) }),
  }),
  /**
   * One result for each mailbox: null if it is not here, or no longer in the domain of `address`. `data` is the photo
   * in Base64, or ''.
   */
  photos: defineMethod('profile-photos', {
    ...byCommands,
    level,
    request: list(v.strictObject({ guid, address }), limits.photosAtOnce),
    response: v.array(v.nullable(v.object({ photo: v.optional(photoSchema), data: v.string() }))),
  }),
  /** A page of the mailboxes that the user directory has a say over. `afterId`: 0, or the last `next`. */
  importing: defineMethod('importing-profiles', {
    ...byHubs,
    level,
    request: v.strictObject({ afterId: count }),
    response: v.object({
      mailboxes: v.array(v.object({ ...owned, imported: v.optional(directoryProfile) })),
      next: v.nullable(count),
    }),
  }),
  import: defineMethod('import-profile', {
    ...byHubs,
    level,
    request: v.strictObject({ mailbox: v.strictObject(owned), found: directoryProfile, photo: v.optional(photoData) }),
  }),
};
