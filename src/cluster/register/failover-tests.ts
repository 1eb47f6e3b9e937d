/**
 * The reports of the last runs of Test-Failover. They are stored in the register so that every host can show them, even
 * if the host that ran a test is gone. No decision depends on them.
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
