/** Requests about the profiles of mailboxes (mail/profile.ts). The lists of mailboxes include all but the photos. */
import * as v from 'valibot';
import { neededLevel } from '../../base/format-levels.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { mailAddress as address, list } from '../../base/wire/schemas.ts';
import { photoData, photoSchema, profileTexts } from '../../mail/profile.ts';
import { byCommands, mailboxGuid as guid } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

const level = neededLevel.profiles;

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
};
