/** The TCP connections of this machine, as the kernel lists them: who really talks to whom over which address. */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

const ESTABLISHED = '01';

/** How many established IPv4 connections lead to `address`. */
export function connectionsTo(address: string): number {
  const lines = readFileSync('/proc/net/tcp', 'latin1').split('\n').slice(1);
  return lines.filter((line) => {
    const [, , remote = '', state] = line.trim().split(/\s+/);
    return state === ESTABLISHED && addressOf(remote) === address;
  }).length;
}

/** The ports at one end of a process's IPv4 sockets. */
export function portsOfProcess(id: number, end: 'local' | 'remote' = 'local'): ReadonlySet<number> {
  const sockets = new Set(readdirSync(`/proc/${id}/fd`).map((name) => linkOf(`/proc/${id}/fd/${name}`)));
  const lines = readFileSync('/proc/net/tcp', 'latin1').split('\n').slice(1);
  const own = lines.map((line) => line.trim().split(/\s+/)).filter((fields) => sockets.has(`socket:[${fields[9]}]`));
  return new Set(own.map(([, local = '', remote = '']) => Number.parseInt({ local, remote }[end].slice(9), 16)));
}

/** undefined: it was closed meanwhile. */
function linkOf(path: string): string | undefined {
  try {
    return readlinkSync(path);
  } catch {
    return undefined;
  }
}

/** `0202007F:14E0` is 127.0.2.2: the bytes stand in the machine's order. */
function addressOf(hex: string): string {
  const bytes = hex.slice(0, 8).match(/../g) ?? [];
  return bytes
    .reverse()
    .map((byte) => Number.parseInt(byte, 16))
    .join('.');
}
