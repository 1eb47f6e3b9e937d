/**
 * A mailbox's short-lived JMAP data: uploads, and the results of calls that a retry must not run again. Both go through
 * the log, so they survive a failover. Neither counts against the quota: each has its own cap, and the oldest go first.
 */
import type { Clock } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import type { ChangePort } from '../change-port.ts';
import type { Fact } from '../facts.ts';
import { mailboxOrProblem } from '../folders/plan-folders.ts';
import { TEMPORARY } from '../limits.ts';
import type { PlanContext } from '../plan-context.ts';
import { removalOf, type Upload } from './temporary-rows.ts';

type UploadName = Pick<Upload, 'mailboxId' | 'uploadId' | 'userGuid'>;

export class TemporaryData {
  readonly #port: ChangePort;
  readonly #clock: Clock;
  /** The wall clock's offset from the monotonic clock, and the monotonic time since which it has held. */
  #steady = { offsetMs: Number.POSITIVE_INFINITY, sinceMs: 0 };

  constructor(port: ChangePort, clock: Clock) {
    this.#port = port;
    this.#clock = clock;
    this.#noteClock();
  }

  /** Undefined if it has expired or belongs to another user. */
  upload({ mailboxId, uploadId, userGuid }: UploadName): Upload | undefined {
    const { queries, wallMs } = this.#port.state();
    const upload = queries.temporary.upload(mailboxId, uploadId);
    return upload?.userGuid === userGuid && upload.untilMs > wallMs ? upload : undefined;
  }

  /** Problem('UploadLost') */
  read(upload: Upload, start: number, end: number): Buffer {
    const bytes = this.#port.state().queries.temporary.read(upload, start, end);
    if (bytes.length < Math.min(end, upload.sizeBytes) - start) throw uploadLost();
    return bytes;
  }

  /** Can be repeated. Problem('UploadLost' | 'MailboxNotFound') */
  extendUpload(name: UploadName, offset: number, bytes: Buffer): Promise<void> {
    return this.#port.change((state) => {
      mailboxOrProblem(state, name.mailboxId);
      const storedBytes = this.upload(name)?.sizeBytes;
      let totalBytes = offset + bytes.length;
      if (storedBytes !== undefined && storedBytes >= totalBytes) return;
      if ((storedBytes ?? 0) !== offset) throw uploadLost();
      const evicted = state.queries.temporary
        .uploadsOf(name.mailboxId)
        .filter(({ userGuid, uploadId }) => userGuid === name.userGuid && uploadId !== name.uploadId)
        .filter(({ sizeBytes }, index) => {
          totalBytes += sizeBytes;
          return totalBytes > TEMPORARY.uploadBytes || index + 1 >= TEMPORARY.uploads;
        });
      const untilMs = Math.floor(state.wallMs) + TEMPORARY.lifetimeMs;
      this.#port.record([...evicted.map(removalOf), { type: 'UploadExtended', ...name, untilMs, offset, bytes }]);
    });
  }

  removeUpload(name: UploadName): Promise<void> {
    return this.#port.change(() => {
      if (this.upload(name) !== undefined) this.#port.record([removalOf(name)]);
    });
  }

  /** `key` has 32 hex digits. */
  result(mailboxId: number, key: string): string | undefined {
    return this.#port.state().queries.temporary.result(mailboxId, key)?.json;
  }

  /** Problem('MailboxNotFound') */
  storeResult(mailboxId: number, key: string, json: string): Promise<void> {
    return this.#port.change((state) => {
      mailboxOrProblem(state, mailboxId);
      this.#noteClock();
      const position =
        state.queries.temporary.lastPosition(mailboxId) + TEMPORARY.resultRowBytes + Buffer.byteLength(json);
      const added = [{ key, position, untilMs: Math.floor(state.wallMs) + TEMPORARY.lifetimeMs, json }];
      const keptFrom = Math.max(0, position - TEMPORARY.resultBytes);
      this.#port.record([{ type: 'CallResultsChanged', mailboxId, keptFrom, added }]);
    });
  }

  /**
   * Removes some of what has expired. Returns the number of records, or 0 if nothing is left: in a busy storage group
   * something expires every second, and any other result makes the whole purge run again at once.
   */
  purge({ queries, wallMs }: PlanContext): number {
    this.#noteClock();
    // A result that was dated by a wrong clock looks expired at once, but its client may still be retrying (M13).
    if (this.#clock.monotonicMs() - this.#steady.sinceMs < TEMPORARY.steadyClockMs) return 0;
    let records = 0;
    for (let freedBytes = 0; records < TEMPORARY.purgedAtOnce && freedBytes < TEMPORARY.purgedBytesAtOnce; records++) {
      const fact = queries.temporary.nextExpiry(wallMs);
      if (fact === undefined) return 0;
      if (fact.type === 'UploadRemoved')
        freedBytes += queries.temporary.upload(fact.mailboxId, fact.uploadId)?.sizeBytes ?? 0;
      this.#port.record([fact]);
    }
    return records;
  }

  #noteClock(): void {
    const nowMs = this.#clock.monotonicMs();
    const offsetMs = this.#clock.wallMs() - nowMs;
    if (Math.abs(offsetMs - this.#steady.offsetMs) > TEMPORARY.steadyClockMs)
      this.#steady = { offsetMs, sinceMs: nowMs };
  }
}

/** One short step in the purge of a mailbox, whose uploads can take hundreds of megabytes. */
export function planUploadRemoval({ queries }: PlanContext, mailboxId: number): Fact[] {
  let freedBytes = 0;
  return queries.temporary
    .uploadsOf(mailboxId)
    .slice(0, TEMPORARY.purgedAtOnce)
    .filter(({ sizeBytes }, index) => {
      freedBytes += sizeBytes;
      return index === 0 || freedBytes <= TEMPORARY.purgedBytesAtOnce;
    })
    .map(removalOf);
}

function uploadLost(): Problem {
  return new Problem('UploadLost', 'Cannot use the upload: it is no longer stored. Upload the file again.');
}
