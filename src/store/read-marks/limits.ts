/** The bounds of read marks for each user. */

export const readMarkLimits = {
  /** The users with marks in one mailbox. Their set then fills a keyword of 260 characters. */
  readers: 1_000,
  /** Unseen messages are counted in blocks of this many UIDs, and a change has its block counted again. */
  uidsPerBlock: 256,
  /** The blocks whose counts are cached: about 1 KB each with 100 readers. */
  cachedBlocks: 20_000,
  /** The folders whose mailbox is remembered. */
  knownFolders: 10_000,
};
