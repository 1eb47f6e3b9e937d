/**
 * Manages the floating addresses that this host holds. Each is added to the network card of its subnet, moved by the
 * administrator's program, or, on loopback, only listened on. The caller repeatedly sets the wanted list.
 */
import { type PeriodicTask, runPeriodically } from '../../../base/async/periodic-task.ts';
import { type Clock, sleep } from '../../../base/clock.ts';
import type { Logger } from '../../../base/logger.ts';
import { messageOf, Problem } from '../../../base/problem.ts';
import { isLoopback, nearbyV4 } from '../../../base/wire/ip-address.ts';
import type { FloatingAddress } from '../../../cluster/addresses/address-owners.ts';
import { parseFloatingAddress, placeFor, type WrittenAddress } from '../../../cluster/addresses/floating-address.ts';
import { RepeatedAdd } from '../../../cluster/addresses/repeated-add.ts';
import { cardAddresses } from '../network-cards.ts';
import {
  announceV4,
  announceV6,
  askForOthers,
  isV6,
  lendAddress,
  lendNewV6Address,
  otherHolder,
  otherV6Holder,
  type runAddressCommand,
  takeAddress,
} from './address-program.ts';
import { type DuplicateProbe, DuplicateWatch, type PlacedAddress } from './duplicate-watch.ts';

const RENEWAL_MS = 1_000;
/** Lets clients see their connections close before the address is removed. */
const GOODBYE_MS = 50;
/** How long a new address is announced frequently. Its previous holder may reply for some seconds, or wake up later. */
const OFTEN_ANNOUNCED_MS = 10_000;
const ANNOUNCED_AGAIN_MS = 15_000;
/** DEFEND_INTERVAL of RFC 5227: two machines that both claim an address must not flood the network. */
const DEFENDED_AGAIN_MS = 10_000;
/**
 * The first announcements come faster: the previous holder releases the address about now, and machines ignore a second
 * change within one second.
 */
const FIRST_ANNOUNCEMENTS_MS: readonly number[] = [250, 600, 1_200];
/** A host that failed to acquire an address leaves it to another host for this long. */
const FAULT_MS = 60_000;

const probe: DuplicateProbe = {
  ask: (address, card) => (isV6(address) ? Promise.resolve() : askForOthers(address, card)),
  answer: (address, card) => (isV6(address) ? otherV6Holder : otherHolder)(address, card),
};

export interface HeldAddressesOptions {
  /** The addresses of the other hosts, with which this host communicates constantly. */
  readonly neighbours: () => readonly string[];
  /** Sets the complete list of extra addresses on which the front ends listen, and those of them that are announced. */
  readonly listenAt: (addresses: readonly string[], announced: readonly string[]) => void;
  readonly runCommand: typeof runAddressCommand;
  /** Calls `commandRanElsewhere` on the other nodes that can be reached. Never rejects. */
  readonly notifyNodes: (address: string) => Promise<void>;
  readonly isNodeUnreachable: () => boolean;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Held extends FloatingAddress, Pick<WrittenAddress, 'text' | 'ip'> {
  /** Undefined if this process does not add the address to a network card itself. */
  readonly card: string | undefined;
  readonly sinceMs: number;
  announcedMs: number;
  /** Set once the first announcement, if the address needs one, has been sent. */
  isAnnounced?: true;
}

export class HeldAddresses {
  readonly #options: HeldAddressesOptions;
  readonly #held = new Map<string, Held>();
  /** The repeated `add` of each address that the administrator's program moves. */
  readonly #repeats = new Map<string, RepeatedAdd>();
  #wanted: readonly FloatingAddress[] = [];
  #loop: PeriodicTask | undefined;
  #duplicates: DuplicateWatch | undefined;
  #work: Promise<void> = Promise.resolve();
  #fault: { readonly text: string; readonly atMs: number } | undefined;

  constructor(options: HeldAddressesOptions) {
    this.#options = options;
  }

  /** Why this host has recently failed to acquire an address. */
  get fault(): string | undefined {
    const { clock } = this.#options;
    return this.#fault !== undefined && clock.monotonicMs() - this.#fault.atMs < FAULT_MS
      ? this.#fault.text
      : undefined;
  }

  /** Messages about other machines that hold one of this host's addresses, with what to do. */
  get duplicates(): readonly string[] {
    return this.#duplicates?.faults ?? [];
  }

  hold(wanted: readonly FloatingAddress[]): void {
    const isSame = JSON.stringify(wanted) === JSON.stringify(this.#wanted);
    this.#wanted = wanted;
    if (isSame) return;
    const { clock, logger } = this.#options;
    this.#loop ??= runPeriodically({ clock, logger, name: 'addresses', intervalMs: RENEWAL_MS, phaseMs: 0 }, () =>
      this.#follow(),
    );
    this.#loop.trigger();
    this.#duplicates ??= new DuplicateWatch({
      held: () => [...this.#held.values()].flatMap(askable),
      probe,
      onFound: (address) => this.#defend(address),
      clock,
      logger,
    });
  }

  /** Another node has run the administrator's program, which may have taken the address from this one. */
  commandRanElsewhere(address: string): void {
    this.#repeats.get(address)?.notify();
    this.#loop?.trigger();
  }

  async stop(): Promise<void> {
    this.#loop?.stop();
    this.#duplicates?.stop();
    this.#wanted = [];
    await this.#work;
    await this.#follow();
  }

  #follow(): Promise<void> {
    this.#work = this.#followOnce();
    return this.#work;
  }

  async #followOnce(): Promise<void> {
    const wanted = this.#wanted;
    const gone = [...this.#held.values()].filter((held) => !wanted.some((each) => isSameAddress(each, held)));
    for (const { address } of gone) this.#held.delete(address);
    if (gone.length > 0) {
      this.#tellFrontEnds();
      await sleep(this.#options.clock, GOODBYE_MS);
      await Promise.all(gone.map((held) => this.#tried(() => this.#release(held))));
    }
    await Promise.all(wanted.map((each) => this.#tried(() => this.#keep(each))));
    if (wanted.length > 0) this.#tellFrontEnds();
  }

  #tellFrontEnds(): void {
    const held = [...this.#held.values()];
    const textOf = ({ text }: Held): string => text;
    this.#options.listenAt(held.map(textOf), held.filter(({ isAnnounced }) => isAnnounced).map(textOf));
  }

  async #tried(work: () => Promise<void>): Promise<void> {
    const { logger, clock } = this.#options;
    try {
      await work();
    } catch (error) {
      const text = messageOf(error);
      if (this.fault !== text) logger.error({ reason: text }, 'cannot add, renew or remove an address');
      this.#fault = { text, atMs: clock.monotonicMs() };
    }
  }

  async #keep(wanted: FloatingAddress): Promise<void> {
    const { clock, logger } = this.#options;
    const nowMs = clock.monotonicMs();
    let held = this.#held.get(wanted.address);
    if (held === undefined) {
      held = { ...placeOf(wanted), sinceMs: nowMs, announcedMs: Number.NEGATIVE_INFINITY };
      await this.#acquire(held);
      this.#held.set(wanted.address, held);
      // Notify the front ends now, so that a slower address does not delay this one.
      this.#tellFrontEnds();
      logger.info({ address: held.text, card: held.card ?? null }, 'this host has the address of the server');
      for (const delayMs of FIRST_ANNOUNCEMENTS_MS) clock.after(delayMs, () => this.#announceAgain(wanted.address));
    } else if (held.card !== undefined) await lendAddress(held.text, held.card);
    else if (held.command !== undefined) await this.#repeatAdd(held.text, held.command);
    await (isV6(held.text) ? this.#defendV6(held, nowMs) : this.#announce(held, nowMs));
    if (held.isAnnounced) return;
    held.isAnnounced = true;
    this.#tellFrontEnds();
  }

  async #acquire({ text, card, command }: Held): Promise<void> {
    if (card !== undefined) return await (isV6(text) ? lendNewV6Address(text, card) : lendAddress(text, card));
    if (command === undefined) return;
    const { runCommand, notifyNodes, clock } = this.#options;
    this.#repeats.set(text, new RepeatedAdd(clock.monotonicMs()));
    try {
      await runCommand(command, 'add', text);
    } catch (error) {
      this.#repeats.delete(text);
      // A request that timed out may still have taken the address from the next holder.
      await notifyNodes(text);
      throw error;
    }
  }

  async #release({ text, card, command }: Held): Promise<void> {
    if (card !== undefined) return await takeAddress(text, card);
    if (command === undefined) return;
    const { runCommand, notifyNodes } = this.#options;
    this.#repeats.delete(text);
    try {
      await runCommand(command, 'remove', text);
    } finally {
      await notifyNodes(text);
    }
  }

  async #repeatAdd(text: string, command: string): Promise<void> {
    const { runCommand, isNodeUnreachable, clock, logger } = this.#options;
    const repeat = this.#repeats.get(text);
    if (repeat?.takeDue(clock.monotonicMs(), isNodeUnreachable()) !== true) return;
    try {
      await runCommand(command, 'add', text);
    } catch (error) {
      // The program may refuse an address that it has added already, as `ip addr add` does.
      logger.warn({ address: text, reason: messageOf(error) }, 'the address is removed and added again');
      await runCommand(command, 'remove', text).catch(() => undefined);
      await runCommand(command, 'add', text).catch((again: unknown) => {
        // The next round tries again. If only the cloud's API is down, the address still works and must stay served.
        repeat.notify();
        throw again;
      });
    }
  }

  #announceAgain(address: string): void {
    const held = this.#held.get(address);
    if (held !== undefined) void this.#tried(() => this.#announce(held, this.#options.clock.monotonicMs()));
  }

  /** Announces the address at once, to win back clients that the other machine has attracted. */
  #defend(text: string): void {
    const held = [...this.#held.values()].find((each) => each.text === text);
    if (held === undefined) return;
    held.announcedMs = Number.NEGATIVE_INFINITY;
    this.#loop?.trigger();
  }

  /**
   * Runs only between two renewals. A renewal while the address is removed would make the kernel yield it to the other
   * machine.
   */
  async #defendV6(held: Held, nowMs: number): Promise<void> {
    const { card, text, announcedMs } = held;
    if (card === undefined || !this.#duplicates?.has(text) || nowMs - announcedMs <= DEFENDED_AGAIN_MS) return;
    held.announcedMs = nowMs;
    await announceV6(text, card);
  }

  async #announce(held: Held, nowMs: number): Promise<void> {
    const { card, text, ip } = held;
    const againMs = this.#duplicates?.has(text) === true ? DEFENDED_AGAIN_MS : ANNOUNCED_AGAIN_MS;
    const isDue = nowMs - held.sinceMs < OFTEN_ANNOUNCED_MS || nowMs - held.announcedMs > againMs;
    if (card === undefined || ip.bytes.length !== 4 || !isDue) return;
    held.announcedMs = nowMs;
    const prefixLength = cardAddresses().find((own) => own.card === card && own.address !== text)?.prefixLength ?? 32;
    const neighbour = nearbyV4(ip, prefixLength, [...this.#options.neighbours(), text]);
    if (neighbour !== undefined) await announceV4(text, card, neighbour);
  }
}

function isSameAddress(one: FloatingAddress, other: FloatingAddress): boolean {
  return one.address === other.address && one.command === other.command;
}

/** An address that the administrator's program moves is not probed, because that network may not use ARP at all. */
function askable({ text, card, sinceMs }: Held): readonly PlacedAddress[] {
  return card === undefined ? [] : [{ text, card, sinceMs }];
}

/** Problem('AddressOutside') */
function placeOf(moving: FloatingAddress): Pick<Held, 'address' | 'command' | 'text' | 'ip' | 'card'> {
  const written = parseFloatingAddress(moving.address);
  if (written === undefined) throw new Problem('AddressOutside', `Cannot hold ${moving.address}: it is not an address`);
  const { text, ip } = written;
  if (moving.command !== undefined || isLoopback(ip)) return { ...moving, text, ip, card: undefined };
  const card = placeFor(written, cardAddresses())?.card;
  if (card !== undefined) return { ...moving, text, ip, card };
  throw new Problem('AddressOutside', `Cannot hold ${text}: no network card that is up has its subnet`);
}
