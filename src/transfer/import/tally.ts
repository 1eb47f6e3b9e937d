/**
 * The counts of an import. A source counts its messages before it reads them, and reports those that it skips. At the
 * end both are compared with what was stored, so that no message is lost silently.
 */
import { MIB } from '../../base/units.ts';
import { MAX_MESSAGE_BYTES } from '../../store/limits.ts';

export interface LeftOut {
  /** A path or a folder, and the message within it. */
  readonly place: string;
  readonly why: string;
  /**
   * The number of messages: 1 for a file or folder with an unknown number, and 0 for a remark on an imported message.
   */
  readonly count: number;
}

export const TOO_LARGE = `it is larger than ${MAX_MESSAGE_BYTES / MIB} MB`;

export class Tally {
  readonly leftOut: LeftOut[] = [];
  inSource = 0;
  /** The first file or folder that could not be read. It fails the import, and -Mirror deletes nothing. */
  unread: string | undefined;

  /** For messages that `inSource` has already counted. */
  leaveOut(place: string, why: string, count = 1): void {
    this.leftOut.push({ place, why, count });
  }

  /** Like `leaveOut`, for messages that `inSource` has not counted yet. */
  passOver(place: string, why: string, count = 1): void {
    this.inSource += count;
    this.leaveOut(place, why, count);
  }

  /** As `passOver`, for a file or folder that may hold mail of an earlier import. */
  failAt(place: string, why: string, count = 1): void {
    this.unread ??= place;
    this.passOver(place, why, count);
  }

  remark(place: string, why: string): void {
    this.leaveOut(place, why, 0);
  }

  get notTaken(): number {
    return this.leftOut.reduce((sum, { count }) => sum + count, 0);
  }
}
