/**
 * The store's interface to the transaction log. The store decides a change and applies it. The journal makes it
 * durable, here and on the other copies, and knows when it is committed.
 */

export interface Journal {
  /**
   * Called before a change is applied. Throws 'NotActive', or the temporary 'NotRedundant', 'DiskFull', 'LogBusy' or
   * 'FormatLevelTooLow'. If it returns, `append` of these kinds cannot fail in the same event-loop turn.
   */
  admit(payloadBytes: number, kinds: readonly number[]): void;
  /**
   * Called before a delivery is confirmed without a new record. The first attempt may have left it on one disk, so this
   * throws 'NotRedundant' if a new record would.
   */
  admitRepeat?(): void;
  nextLsn(): number;
  /** Queues a record that the store has applied under `nextLsn()`. `payload` is invalid after the call. */
  append(kind: number, payload: Uint8Array): number;
  /**
   * Resolves when all records up to `lsn` are committed, as the replication mode defines it, and the lease was held
   * after that. Checks the lease even for an old LSN. Problem('NotActive') if this copy is no longer active.
   */
  committed(lsn: number): Promise<void>;
  /**
   * Whether the database may be committed up to `lsn`. Not while a record could still be withdrawn: in async mode a
   * failover drops what the other copies lack, and a database that contains it could no longer follow (C9, lost log
   * resilience). Resolves within a bound, and also to true when the log is so far ahead that a reseed is cheaper.
   */
  mayEnterDatabase(lsn: number): Promise<boolean>;
}
