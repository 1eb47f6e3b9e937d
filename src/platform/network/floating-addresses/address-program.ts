/**
 * Adds and removes an address on a network card with `ip` of iproute2. The kernel removes the address unless this
 * process renews it, so clients are never led to a dead host.
 *
 * Announcing needs no further program: an ARP request tells all neighbours the sender's hardware address (RFC 826), and
 * an IPv6 address can be added so that the kernel announces it.
 */

import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { existsSync, readFileSync } from 'node:fs';
import { open, readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { scaledMs } from '../../../base/async/timeout-scale.ts';
import { messageOf, Problem } from '../../../base/problem.ts';
import { parseIpAddress } from '../../../base/wire/ip-address.ts';
import { usualTimes } from '../../../cluster/timing.ts';
import { machineClock } from '../../process/machine.ts';
import { cardAddresses, hardwareAddresses } from '../network-cards.ts';

const MIN_LIFETIME_S = 4;
const PROGRAM_TIMEOUT_MS = 5_000;
const ADMINISTRATOR_TIMEOUT_MS = 30_000;
/** The discard port. No response is expected or needed. */
const DISCARD_PORT = 9;
/** How long to wait for a neighbour's reply. */
const ANSWER_MS = 300;
/** An exit code of ndisc6(8). */
const NOBODY_ANSWERED = 2;
const V6_SETTINGS = '/proc/sys/net/ipv6/conf';
/** From if_addr.h. */
const IFA_F_TENTATIVE = 0x40;
const SETTLING_LOOK_MS = 5;
/** These polls take one second in total, as long as the kernel's duplicate address detection. */
const SETTLING_LOOKS = 200;
/** CAP_NET_ADMIN of capabilities(7). */
const MAY_CHANGE_ADDRESSES = 1n << 12n;

const run = promisify(execFile);

/** Problem('AddressNotSet') */
async function ip(...words: readonly string[]): Promise<string> {
  try {
    return (await run('ip', words, { timeout: scaledMs(machineClock, PROGRAM_TIMEOUT_MS) })).stdout;
  } catch (error) {
    const said = error instanceof Error && 'stderr' in error ? String(error.stderr).trim() : '';
    throw new Problem('AddressNotSet', `Cannot run ip ${words.join(' ')}: ${said === '' ? messageOf(error) : said}`, {
      cause: error,
    });
  }
}

export const isV6 = (address: string): boolean => address.includes(':');
const alone = (address: string): string => `${address}/${isV6(address) ? 128 : 32}`;

/** Adds the address with a lifetime of a few seconds. Outgoing connections still use the machine's own address. */
export async function lendAddress(address: string, card: string): Promise<void> {
  // The lifetime must outlast a stall of this service, and end about when another host takes over from a dead one.
  const validS = Math.max(MIN_LIFETIME_S, Math.ceil(scaledMs(machineClock, usualTimes.graceMs) / 1_000));
  const preferredS = isV6(address) ? 0 : validS;
  const lifetimes = ['valid_lft', `${validS}`, 'preferred_lft', `${preferredS}`];
  await ip('addr', 'replace', alone(address), 'dev', card, ...lifetimes);
}

/** Removes the address. It is not an error if its lifetime has already expired. */
export async function takeAddress(address: string, card: string): Promise<void> {
  try {
    await ip('addr', 'del', alone(address), 'dev', card);
  } catch (error) {
    if (cardAddresses().some((own) => own.address === address)) throw error;
  }
  // The neighbour entry that `askForOthers` has left would misdirect this machine's packets.
  await ip('neigh', 'del', address, 'dev', card).catch(() => undefined);
}

/** Replaces the first `lendAddress` for IPv6: the address is usable at once, and the kernel announces it. */
export async function lendNewV6Address(address: string, card: string): Promise<void> {
  const settings = `${V6_SETTINGS}/${card}`;
  const before = await readFile(`${settings}/accept_dad`, 'utf8').catch(() => undefined);
  let isAtOnce = true;
  try {
    await writeFile(`${settings}/ndisc_notify`, '1');
    await writeFile(`${settings}/accept_dad`, '0');
  } catch (error) {
    // If that is not allowed, the kernel first runs duplicate address detection, for a second or two.
    if (!(error instanceof Error)) throw error;
    isAtOnce = false;
  }
  try {
    await lendAddress(address, card);
    // The kernel reads the setting only after it has responded to `ip`, on a busy machine many milliseconds later.
    for (let look = 0; isAtOnce && look < SETTLING_LOOKS && (await isTentative(address)); look++)
      await sleep(SETTLING_LOOK_MS);
  } finally {
    if (before !== undefined) await writeFile(`${settings}/accept_dad`, before).catch(() => undefined);
  }
}

/**
 * The kernel announces only a new address, so it is removed and added again. Connections survive those few
 * milliseconds.
 */
export async function announceV6(address: string, card: string): Promise<void> {
  // With duplicate address detection, the kernel would find the previous holder and give the address up.
  // access(2) would not count the capabilities of an ordinary user.
  const setting = await open(`${V6_SETTINGS}/${card}/accept_dad`, 'r+').catch(() => undefined);
  if (setting === undefined) return;
  await setting.close();
  await takeAddress(address, card);
  await lendNewV6Address(address, card);
}

/** Whether the address is still waiting for duplicate address detection (RFC 4862, 5.4). */
async function isTentative(address: string): Promise<boolean> {
  const name = Buffer.from(parseIpAddress(address)?.bytes ?? []).toString('hex');
  const addresses = await readFile('/proc/net/if_inet6', 'utf8').catch(() => '');
  const [, flags = '0'] = new RegExp(`^${name} \\w+ \\w+ \\w+ (\\w+)`, 'm').exec(addresses) ?? [];
  return (Number.parseInt(flags, 16) & IFA_F_TENTATIVE) !== 0;
}

/**
 * Announces the address by an ARP request for `neighbour`. That is an address in the same subnet, in use or not, with
 * which this machine does not communicate. Otherwise that traffic would trigger the request first, with the machine's
 * own address as the sender.
 */
export async function announceV4(address: string, card: string, neighbour: string): Promise<void> {
  // Delete the cached entry, so that the kernel broadcasts a new ARP request.
  await ip('neigh', 'del', neighbour, 'dev', card).catch(() => undefined);
  await sendNothing(neighbour, address);
}

export async function isTakenByOther(address: string, card: string): Promise<boolean> {
  await ip('neigh', 'del', address, 'dev', card).catch(() => undefined);
  await sendNothing(address);
  await sleep(ANSWER_MS);
  return (await otherHolder(address, card)) !== undefined;
}

/** The broadcast hardware address. */
const EVERYBODY = 'ff:ff:ff:ff:ff:ff';

/**
 * Probes for another machine that holds one of this machine's IPv4 addresses. RFC 5227 (2.4) does that by reading all
 * ARP packets, which needs more privileges. Instead, this makes the kernel probe a neighbour entry, from the machine's
 * own address, and store the reply. The kernel ignores replies within a second of a change, so `otherHolder` has the
 * result only two seconds later. `arping` would work too, but is one more program to install.
 */
export async function askForOthers(address: string, card: string): Promise<void> {
  await ip('neigh', 'replace', address, 'dev', card, 'lladdr', EVERYBODY, 'nud', 'probe');
}

/** The hardware address of the other machine that has replied to `askForOthers`, if any. */
export async function otherHolder(address: string, card: string): Promise<string | undefined> {
  return answeredBy(await ip('neigh', 'show', address, 'dev', card), hardwareAddresses());
}

/**
 * Parses `ip neigh show`. The hardware addresses in `own` are ignored, because a switch may respond on this machine's
 * behalf.
 */
export function answeredBy(shown: string, own: readonly string[]): string | undefined {
  const hardware = / lladdr (\S+)/.exec(shown)?.[1];
  return hardware === undefined || [EVERYBODY, ...own].includes(hardware) ? undefined : hardware;
}

/**
 * Finds another machine that holds one of this machine's IPv6 addresses. The kernel drops such a reply, and only a raw
 * socket sees it. Node has none, so this runs `ndisc6`. Problem('AddressNotWatched') if that is missing or lacks
 * CAP_NET_RAW.
 */
export async function otherV6Holder(address: string, card: string): Promise<string | undefined> {
  const words = ['--multiple', '--numeric', '--quiet', '--retry', '1', '--wait', `${ANSWER_MS}`, address, card];
  try {
    const { stdout } = await run('ndisc6', words, { timeout: scaledMs(machineClock, PROGRAM_TIMEOUT_MS) });
    const own = hardwareAddresses();
    return stdout
      .toLowerCase()
      .match(/\S+/g)
      ?.find((hardware) => !own.includes(hardware));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === NOBODY_ANSWERED) return undefined;
    const state = `${messageOf(error).trim()}. Install ndisc6, and give the service CAP_NET_RAW`;
    throw new Problem('AddressNotWatched', `Cannot check for another machine with ${address}: ${state}.`, {
      cause: error,
    });
  }
}

function sendNothing(to: string, from?: string): Promise<void> {
  return new Promise((resolve) => {
    const socket = createSocket(isV6(to) ? 'udp6' : 'udp4');
    const end = (): void => {
      socket.removeAllListeners().on('error', () => undefined);
      socket.close();
      resolve();
    };
    socket.once('error', end);
    socket.bind({ port: 0, ...(from === undefined ? {} : { address: from }) }, () =>
      socket.send(Buffer.alloc(1), DISCARD_PORT, to, end),
    );
  });
}

/** `PROGRAM add ADDRESS`, or `remove`. Problem('AddressNotSet') */
export async function runAddressCommand(program: string, verb: 'add' | 'remove', address: string): Promise<void> {
  try {
    await run(program, [verb, address], { timeout: ADMINISTRATOR_TIMEOUT_MS });
  } catch (error) {
    throw new Problem('AddressNotSet', `Cannot run ${program} ${verb} ${address}: ${messageOf(error).trim()}`, {
      cause: error,
    });
  }
}

/** Whether `ip`, started by this process, may change addresses. */
export function mayChangeAddresses(): boolean {
  const status = existsSync('/proc/self/status') ? readFileSync('/proc/self/status', 'utf8') : '';
  const has = (set: string): boolean => {
    const digits = new RegExp(`^${set}:\\s*([0-9a-f]+)$`, 'm').exec(status)?.[1] ?? '0';
    return (BigInt(`0x${digits}`) & MAY_CHANGE_ADDRESSES) !== 0n;
  };
  // A child process of an ordinary user inherits only ambient capabilities.
  return has('CapEff') && (process.getuid?.() === 0 || has('CapAmb'));
}
