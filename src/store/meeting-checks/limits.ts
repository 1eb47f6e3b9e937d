/** The bounds of the queue of meeting checks. */

export const checkLimits = {
  /** With more open checks, clients cannot send invitations or answers. */
  openChecks: 100_000,
  checksPerRecord: 200,
  /** The parties of one check: those before and after a change. */
  checkedParties: 2_000,
  /** Each answer rewrites every party's copy. In a larger meeting, answers wait for the organiser's next change. */
  partiesWhoSeeAnswers: 100,
};
