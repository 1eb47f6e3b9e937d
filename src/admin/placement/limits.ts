/** The bounds of placing mailboxes and making copies. */
import { MIB, MINUTE_MS } from '../../base/units.ts';
export const placingLimits = {
  /** People of the directory for whom one host chooses at once, and how long they share one measurement. */
  usersAtOnce: 4,
  measuresLastMs: 10_000,
  /** Between two looks for copies that are owed. It costs nothing while there are none. */
  lookMs: 3_000,
  /** After no node was fit for one. */
  noNodePauseMs: 30_000,
  /** In the whole cluster. A node sends one and receives one at most. */
  seedsAtOnce: 8,
  /** As for automatic reseeds: mail goes over the same disks and links. */
  seedBytesPerSecond: 50 * MIB,
  /** After a seed has failed; it doubles. */
  firstRetryMs: 5_000,
  longestRetryMs: 10 * MINUTE_MS,
  /** A node that is silent for longer loses a copy that was not seeded yet to another one. Enough for a reboot. */
  patienceMs: 10 * MINUTE_MS,
};
