/** A feature's part in the failover of ../shared-failover.test.ts. */
import type { TestContext } from 'node:test';
import type { Demo } from '../../support/demo.ts';

export interface Setting {
  /** Lasts until every feature has been verified. */
  readonly t: TestContext;
  /** Its first node is active, and will be killed. */
  readonly demo: Demo;
  /** The DNS record of the key that signs all mail of example.test. */
  readonly dkimRecord: string;
}

export interface Phases {
  /** Puts work in progress. The kill follows as soon as all features have done so. */
  readonly beforeKill?: () => Promise<void>;
  /** Starts right after the kill signal, for all features at once. */
  readonly duringFailover?: () => Promise<void> | void;
  /** The other node serves alone. */
  readonly afterFailover: () => Promise<void>;
  /** The killed node is back and healthy. */
  readonly afterRestart?: () => Promise<void>;
}

/** Prepares the cluster. No two features may change the same mailbox. */
export type Feature = (setting: Setting) => Promise<Phases>;
