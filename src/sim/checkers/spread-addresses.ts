/**
 * S28: a spread address stays with a home that is healthy, and returns to a home only after that has run for a while.
 * L9: it does return to a home that stays healthy, and in the end the nodes hold equal parts.
 */
import { countHeld, sharesOf } from '../../cluster/addresses/address-shares.ts';
import { RETURN_MS, returnDelayMs } from '../../cluster/addresses/spread-holder.ts';
import { isInMaintenance } from '../../cluster/register/configuration/node-maintenance.ts';
import { type RegisterDocument, serverOf } from '../../cluster/register/register-document.ts';
import { CLOCK_DRIFT } from '../../cluster/timing.ts';
import type { FrontEnds } from '../front-ends/front-ends.ts';
import type { SimulatedFrontEnd } from '../front-ends/simulated-front-end.ts';
import { type Checker, CLIENTS, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';
import { hangs, isDeciding } from './client-availability.ts';

/** After this time no earlier fault of a node explains a move: its probation is over, and the others know that. */
const RECOVERED_MS = 10_000;

export class AddressesAreSpread implements Checker {
  readonly name = 'addresses are spread';
  readonly #cluster: SimulatedCluster;
  readonly #frontEnds: FrontEnds;
  /** By host: since when it has been healthy. */
  readonly #healthyMs = new Map<string, number>();
  /** By host: when it or its link to the clients was last down. */
  readonly #downMs = new Map<string, number>();
  /** Since when the same copy has served, and the shares have been in the same places. */
  #calm = { state: '', sinceMs: 0 };

  constructor(cluster: SimulatedCluster, frontEnds: FrontEnds) {
    this.#cluster = cluster;
    this.#frontEnds = frontEnds;
    for (const [index, address] of frontEnds.addresses.entries())
      address.onRelease = (host) => this.#released(index, host);
  }

  /** The register's changes are judged in `chosen`. This finds a host that lets go although it still is the holder. */
  #released(index: number, host: string): void {
    if (sharesIn(this.#cluster.register.chosen())[index]?.holder !== host || !this.#isRecovered(host)) return;
    this.#cluster.break(new Violation('S28', `${host} is healthy, and has released address ${index}`));
  }

  chosen(before: RegisterDocument | undefined, after: RegisterDocument): void {
    for (const [index, { holder = '', home, faults }] of sharesIn(before).entries()) {
      const now = sharesIn(after)[index];
      if (now?.holder === undefined || now.holder === holder || now.home !== home) continue;
      if (!this.#isRecovered(holder) || isInMaintenance(after, holder)) continue;
      if (holder === home) throw new Violation('S28', `${now.holder} has taken address ${index} from healthy ${home}`);
      const upMs = this.#cluster.time.nowMs - (this.#downMs.get(now.holder) ?? Number.NEGATIVE_INFINITY);
      if (faults !== undefined && upMs < RETURN_MS * (1 - CLOCK_DRIFT))
        throw new Violation(
          'S28',
          `address ${index} has moved to ${now.holder}, ${Math.round(upMs)} ms after its fault`,
        );
    }
  }

  sampled(): void {
    const { time, register, serving, activations } = this.#cluster;
    for (const frontEnd of this.#frontEnds.all) {
      const { host } = frontEnd;
      if (frontEnd.isCableOut || !this.#cluster.host(host).isUp) this.#downMs.set(host, time.nowMs);
      if (!this.#isHealthy(frontEnd)) this.#healthyMs.delete(host);
      else if (!this.#healthyMs.has(host)) this.#healthyMs.set(host, time.nowMs);
    }
    const shares = sharesIn(register.chosen());
    const isSound = serving !== undefined && !hangs(serving) && this.#healthyMs.has(serving.name);
    const state = JSON.stringify([activations, shares]);
    if (!isSound || state !== this.#calm.state) this.#calm = { state, sinceMs: time.nowMs };
    for (const [index, share] of shares.entries()) {
      const { home = '' } = share;
      const waitedMs = time.nowMs - Math.max(this.#calm.sinceMs, this.#healthyMs.get(home) ?? time.nowMs);
      if (this.#frontEnds.addresses[index]?.host !== home && waitedMs > limitMs(returnDelayMs(share)))
        throw new Violation('L9', `address ${index} is not back on ${home} after ${Math.round(waitedMs)} ms`);
    }
  }

  async ended(): Promise<void> {
    const { register } = this.#cluster;
    const isEven = (): boolean => {
      const shares = sharesIn(register.chosen());
      const counts = this.#frontEnds.all.map(({ host }) => countHeld(shares, host));
      const areHome = shares.every(({ home }, index) => home && this.#frontEnds.addresses[index]?.host === home);
      return areHome && Math.max(...counts) - Math.min(...counts) <= 1;
    };
    if (await this.#cluster.until(isEven, 2 * limitMs(Math.max(...sharesIn(register.chosen()).map(returnDelayMs)))))
      return;
    throw new Violation(
      'L9',
      `the addresses are not spread in the end: ${JSON.stringify(sharesIn(register.chosen()))}`,
    );
  }

  #isRecovered(host: string): boolean {
    const { nowMs } = this.#cluster.time;
    const frontEnd = this.#frontEnds.all.find((each) => each.host === host);
    const hasLasted = nowMs - (this.#healthyMs.get(host) ?? nowMs) >= RECOVERED_MS;
    return frontEnd !== undefined && hasLasted && this.#isHealthy(frontEnd);
  }

  /** Other nodes may be down, but it is connected to those that run. */
  #isHealthy({ host: name, hub, isCableOut, filter }: SimulatedFrontEnd): boolean {
    const { hosts, network, register } = this.#cluster;
    const document = register.chosen();
    const isLinked = (other: string): boolean =>
      !filter.isBlocked(other) && network.reaches(name, other) && network.slownessMs(name, other) === 0;
    const isEntered = hub.isOpen && !isCableOut && network.reaches(CLIENTS, name);
    const host = this.#cluster.host(name);
    const isWorking =
      isDeciding(this.#cluster, host) && !host.disk.isHung && document && !isInMaintenance(document, name);
    return isEntered && isWorking === true && hosts.every((other) => isLinked(other.name));
  }
}

function sharesIn(document: RegisterDocument | undefined) {
  return sharesOf((document && serverOf(document, STORAGE_GROUP)?.record) ?? {});
}

function limitMs(delayMs: number): number {
  return delayMs * (1 + 2 * CLOCK_DRIFT) + RECOVERED_MS;
}
