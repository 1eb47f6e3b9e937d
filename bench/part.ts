/** What every part of the benchmark is given. */
export interface PartOptions {
  /** An existing folder on the disk that is measured, for this run alone. */
  readonly folder: string;
  /** Fewer rows, shorter times: shows that it runs, and the order of magnitude. */
  readonly isQuick: boolean;
  /** The same work is given to the server that people compare us with. */
  readonly withPeer: boolean;
  /** Other programs want all cores meanwhile. */
  readonly isBusy: boolean;
  /** Of the storage group. */
  readonly mode: string;
  /** Only rows whose name contains this, in any case; '' for all. Parts that know no rows pay no heed to it. */
  readonly only: string;
}
