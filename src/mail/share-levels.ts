/** The levels at which a calendar or address book is shared, from the lowest. */

/** Shares are stored as folder rights (RFC 4314), so that moves, revocation and removal treat them alike. */
export const SHARE_RIGHTS = { freeBusy: 'l', read: 'lr', write: 'lrswite' } as const;

/** Exchange's names, which commands use. */
export const SHARE_ROLES = { freeBusy: 'AvailabilityOnly', read: 'Reviewer', write: 'Editor' } as const;

export function levelOfRights(rights: string): keyof typeof SHARE_RIGHTS {
  return (['write', 'read'] as const).find((level) => rights.includes(SHARE_RIGHTS[level])) ?? 'freeBusy';
}
