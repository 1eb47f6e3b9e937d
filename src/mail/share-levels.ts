/** The levels and roles at which folders, calendars and address books are shared. */

/** Stands for everybody of the owner's customer: `anyone` in IMAP, and `Default` in commands. */
export const EVERYONE_GUID = '0'.repeat(32);

/** Exchange's roles for mail folders. A message has no author here, so the authors' roles change and delete none. */
export const FOLDER_ROLES = {
  Owner: 'lrswipkxtea',
  PublishingEditor: 'lrswikte',
  Editor: 'lrswite',
  PublishingAuthor: 'lrsik',
  Author: 'lrsi',
  NonEditingAuthor: 'lri',
  Reviewer: 'lr',
  Contributor: 'li',
} as const;

/** The letters themselves if they make no role, as IMAP can grant any. */
export function roleOfRights(rights: string): string {
  return Object.entries(FOLDER_ROLES).find(([, letters]) => letters === rights)?.[0] ?? rights;
}

/** The inverse of `roleOfRights`. */
export function rightsOfRole(role: string): string {
  return Object.entries(FOLDER_ROLES).find(([name]) => name === role)?.[1] ?? role;
}

/** A collection's levels, from the lowest. They are stored as folder rights, so that moves treat both alike. */
export const SHARE_RIGHTS = { freeBusy: 'l', read: 'lr', write: 'lrswite' } as const;

/** Exchange's names, which commands use. */
export const SHARE_ROLES = { freeBusy: 'AvailabilityOnly', read: 'Reviewer', write: 'Editor' } as const;

export function levelOfRights(rights: string): keyof typeof SHARE_RIGHTS {
  return (['write', 'read'] as const).find((level) => rights.includes(SHARE_RIGHTS[level])) ?? 'freeBusy';
}
