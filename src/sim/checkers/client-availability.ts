/**
 * L7: if clients can reach a front end, that front end can reach a copy that may serve, and this has been so for the
 * grace period, then clients are served at each of the server's addresses. The cluster may choose any such front end
 * and copy.
 */
import { DIAL_LOG_FILES } from '../../cluster/decisions/estimate-loss.ts';
import { isWanted, serverOf } from '../../cluster/register/register-document.ts';
import type { SimulatedFrontEnd } from '../front-ends/simulated-front-end.ts';
import type { SimulatedHost } from '../host/simulated-host.ts';
import { type Checker, CLIENTS, type SimulatedCluster, STORAGE_GROUP, Violation } from '../simulated-cluster.ts';

/** A front end that was closed must be healthy for this long before clients are directed to it. */
const PROOF_MS = 5_000;
/**
 * A failover or a move takes at most five seconds. In a storm, the next fault may begin during the previous recovery.
 */
const LIMIT_MS = 7_000;
/** The limit from the start of a hang, which takes longer to distinguish from slowness. */
const HANG_LIMIT_MS = 10_000;
/** L8: a host can rely on its lease only if the takeover time is this multiple of the delay of its messages. */
const DELAYS_PER_GRACE = 6;

export class PeopleAreServed implements Checker {
  readonly name = 'people are served';
  readonly #cluster: SimulatedCluster;
  /** The working paths from clients to a copy, and since when each has worked. */
  readonly #sinceMs = new Map<string, number>();
  #hanging: readonly SimulatedHost[] = [];
  #lastHangMs = Number.NEGATIVE_INFINITY;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  sampled(): void {
    const { frontEnds, hosts, time } = this.#cluster;
    if (frontEnds === undefined) return;
    for (const frontEnd of frontEnds.all) {
      for (const host of hosts) {
        const way = `${frontEnd.host} and the copy on ${host.name}`;
        if (!this.#isOpen(frontEnd, host)) this.#sinceMs.delete(way);
        else if (!this.#sinceMs.has(way)) this.#sinceMs.set(way, time.nowMs);
      }
    }
    this.#noteHangs();
    const servedMs = Math.min(...frontEnds.people.map((atAddress) => atAddress.servedMs));
    for (const [way, sinceMs] of this.#sinceMs) {
      const waitedMs = time.nowMs - Math.max(sinceMs + PROOF_MS, servedMs);
      if (waitedMs <= LIMIT_MS || time.nowMs - this.#lastHangMs <= HANG_LIMIT_MS) continue;
      throw new Violation(
        'L7',
        `people could be served by the front end of ${way}, and were not for ${Math.round(waitedMs)} ms: ${this.#cluster.health()}`,
      );
    }
  }

  #noteHangs(): void {
    const { hosts, time } = this.#cluster;
    const hanging = hosts.filter((host) => !host.isPaused && hangs(host));
    if (hanging.some((host) => !this.#hanging.includes(host))) this.#lastHangMs = time.nowMs;
    this.#hanging = hanging;
  }

  #isOpen(frontEnd: SimulatedFrontEnd, host: SimulatedHost): boolean {
    const { group, network } = this.#cluster;
    const { name } = host;
    const machine = this.#cluster.host(frontEnd.host);
    const isEntered = frontEnd.hub.isOpen && !frontEnd.isCableOut && network.reaches(CLIENTS, frontEnd.host);
    const isLed = !frontEnd.filter.isBlocked(name) && network.reaches(frontEnd.host, name);
    if (
      !isEntered ||
      !isLed ||
      !this.#mayLead(host) ||
      !isDeciding(this.#cluster, machine) ||
      !isDeciding(this.#cluster, host)
    )
      return false;
    // A living owner must be able to hand over.
    const owner = this.#cluster.hosts.find((each) => each.name === group?.active);
    return owner === undefined || !isDeciding(this.#cluster, owner) || network.reaches(owner.name, name);
  }

  #mayLead(host: SimulatedHost): boolean {
    const { group, register } = this.#cluster;
    const document = register.chosen();
    if (document === undefined || group === undefined) return false;
    const { liveView } = host;
    if (liveView?.mayTakeOver !== true || liveView.seeding || hangs(host)) return false;
    const dial = serverOf(document, STORAGE_GROUP)?.record.autoDatabaseMountDial ?? 'Lossless';
    const isWithinDial = group.mode === 'async' && group.hint.generation - liveView.generation <= DIAL_LOG_FILES[dial];
    return isWanted(document, STORAGE_GROUP) && (group.inSync.includes(host.name) || isWithinDial);
  }
}

/** Whether the host runs and reaches a majority of the votes. */
export function isDeciding(cluster: SimulatedCluster, { name, isUp, isPaused }: SimulatedHost): boolean {
  const { votes, hosts, network, etcd, timing } = cluster;
  if (etcd?.isWellFor(name) === false) return false;
  const responds = (vote: string): boolean => {
    const host = hosts.find((each) => each.name === vote);
    if (network.slownessMs(name, vote) * DELAYS_PER_GRACE > timing.graceMs) return false;
    return (host === undefined || (host.isUp && !host.isPaused && !host.disk.isHung)) && network.reaches(name, vote);
  };
  return isUp && !isPaused && votes.filter(responds).length * 2 > votes.length;
}

/** Whether the host's copy process or its disk hangs. */
export function hangs({ processes: { copy }, disk }: SimulatedHost): boolean {
  return disk.isHung || (copy?.isAlive === true && !copy.isRunning);
}
