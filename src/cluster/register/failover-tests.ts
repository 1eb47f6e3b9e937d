/**
 * The last tests of a takeover (Test-Failover), as reports to keep. They stand in the register: every host shows them,
 * whichever carried a test out and whether or not it is still there. Nothing is decided by them.
 */
import { MAX_COMMENT_LENGTH, MAX_FAILOVER_TESTS } from '../limits.ts';
import type { RegisterDocument } from './register-document.ts';

export const failoverTestEvents = ['Move', 'Crash'] as const;

/** What the clients of the test noticed of one event. */
export interface FailoverTestEvent {
  readonly event: (typeof failoverTestEvents)[number];
  /** Machines; empty: nobody served at that moment. */
  readonly from: string;
  readonly to: string;
  readonly longestSendMs: number;
  readonly longestReadMs: number;
  readonly sent: number;
  readonly lost: number;
  readonly doubled: number;
}

export interface FailoverTest {
  readonly server: string;
  /** When it began, by the clock of the host that carried it out; milliseconds since 1970. */
  readonly atMs: number;
  readonly events: readonly FailoverTestEvent[];
  /** Why it did not come to its end. Absent: it did. */
  readonly failure?: string;
}

export function keepFailoverTest(document: RegisterDocument, { failure, ...test }: FailoverTest): RegisterDocument {
  const kept = { ...test, ...(failure === undefined ? {} : { failure: failure.slice(0, MAX_COMMENT_LENGTH) }) };
  return {
    ...document,
    version: document.version + 1,
    failoverTests: [...(document.failoverTests ?? []), kept].slice(-MAX_FAILOVER_TESTS),
  };
}
