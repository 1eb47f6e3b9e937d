/** What all simulated clients share: the server, TLS, random numbers and the record of their requests. */
import { connect as connectTcp, type Socket } from 'node:net';
import { connect, createSecureContext } from 'node:tls';
import { messageOf } from '../../../src/base/problem.ts';
import { type Random, SeededRandom } from '../../../src/base/random.ts';
import { SECOND_MS } from '../../../src/base/units.ts';
import { pause } from '../../demo-cluster.ts';
import type { Measurement, SiteTask } from '../protocol.ts';

const FIRST_RETRY_MS = SECOND_MS;
const LONGEST_RETRY_MS = 16 * SECOND_MS;

export const task = JSON.parse(process.argv[2] ?? '{}') as SiteTask;
export const random = new SeededRandom(task.index);
/** The server's certificate is self-signed. */
export const tlsOptions = { secureContext: createSecureContext(), rejectUnauthorized: false };

/** From 0 to 1, without either. */
export function fraction(source: Random = random): number {
  return (source.below(2 ** 30) + 0.5) / 2 ** 30;
}

/** Exponential backoff with jitter, as mail programs have it. */
export function pauseAfterFailures(failures: number): Promise<void> {
  return pause(Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** (failures - 1)) * (0.5 + fraction()));
}

/** How one program reaches the server. As with DNS round robin, it takes any address, and keeps it while it works. */
export class Route {
  /** Each user has an address of her own, so the limits per address apply as they would in an office. */
  readonly localAddress: string;
  #turn = random.below(task.addresses.length);

  constructor(user: number) {
    this.localAddress = `10.64.${Math.floor(user / 250)}.${(user % 250) + 1}`;
  }

  get host(): string {
    return task.addresses[this.#turn % task.addresses.length] ?? '';
  }

  /** Call it when a new connection has failed. */
  tryNext(): void {
    this.#turn++;
  }

  open(port: number, isSecure: boolean): Socket {
    const options = { host: this.host, port, localAddress: this.localAddress };
    return (isSecure ? connect({ ...options, ...tlsOptions }) : connectTcp(options)).setNoDelay(true);
  }
}

let recorded: Map<string, number[]> | undefined;
let firstFailure: string | undefined;

/** A request counts in the measurement in which it ends. */
export async function timed<T>(kind: string, request: () => Promise<T>): Promise<T> {
  const startMs = performance.now();
  try {
    const result = await request();
    recorded?.getOrInsert(kind, []).push(performance.now() - startMs);
    return result;
  } catch (error) {
    recorded?.getOrInsert(kind, []).push(Number.POSITIVE_INFINITY);
    firstFailure ??= `${kind}: ${messageOf(error)}`;
    throw error;
  }
}

export async function measure(durationMs: number): Promise<Measurement> {
  const times = new Map<string, number[]>();
  [recorded, firstFailure] = [times, undefined];
  await pause(durationMs);
  recorded = undefined;
  return { times, firstFailure };
}
