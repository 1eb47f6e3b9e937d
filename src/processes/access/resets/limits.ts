/** The bounds on reporting and resetting the connections to floating addresses. */
import { MINUTE_MS } from '../../../base/units.ts';

export const resetLimits = {
  /** In each list. A process has fewer file descriptors than this. */
  maxConnections: 100_000,
  /** The lists that a receiver keeps, one for each run of an access process. */
  maxLists: 64,
  /** A client in IDLE sends something after 29 minutes (RFC 2177), and so notices by itself. */
  keepMs: 30 * MINUTE_MS,
  connectionsPerReport: 5_000,
  /** The least time between two reports. A connection that is opened in a quiet moment is reported at once. */
  reportPauseMs: 20,
  reportTimeoutMs: 2_000,
  reconnectMs: 1_000,
  /**
   * The pause before each round of SYNs. Linux answers only one such SYN in 500 ms. A neighbour may ignore the first
   * second's announcements, so the early rounds follow the repeated ones (held-addresses.ts). The late rounds are for a
   * cloud that is slow to move the address.
   */
  roundPausesMs: [0, 700, 600, 900, 6_000, 20_000],
  listenPollMs: 20,
  synsPerTurn: 256,
  /** The sockets that wait for a client's response, and for how long. */
  maxSockets: 1_024,
  responseMs: 500,
};
