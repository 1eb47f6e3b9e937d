/** The bounds of a storage group's spam lessons. Beyond them, a new lesson displaces the oldest. */

export const lessonLimits = {
  ofStorageGroup: 50_000,
  /** A user who moves a whole archive to Junk must not displace the lessons of all others. */
  ofMailbox: 2_000,
  /** The lessons in one response to a hub. */
  perPage: 50,
};
