/**
 * Clients that wait for news at each address in the arguments: in IMAP IDLE, in a ManageSieve session and on a JMAP
 * event stream. Like real ones, they log in again when their connection ends. Otherwise they send nothing, not even TCP
 * keepalives, so only the server can tell them of a dead connection.
 */
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { ANNA } from './client-program.ts';
import { PROTOCOLS, type Protocol, type WaiterEvent } from './waiting-clients.ts';

const LOGIN_TIMEOUT_MS = 10_000;
/** Each address gets a new attempt sooner than the kernel would repeat the SYN. */
const CONNECT_TIMEOUT_MS = 1_000;
const RETRY_MS = 250;

interface Dialogue {
  readonly open: (host: string) => Socket;
  readonly request: (host: string) => string;
  /** The line that begins the wait, and a line that tells of new mail. */
  readonly waiting: RegExp;
  readonly news?: RegExp;
}

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const { address: user, password } = ANNA;

const dialogues: Readonly<Record<Protocol, Dialogue>> = {
  IMAP: {
    open: (host) => connectTls({ host, port: 993, rejectUnauthorized: false }),
    request: () => `a LOGIN ${user} ${password}\r\nb EXAMINE INBOX\r\nc IDLE\r\n`,
    waiting: /^\+ /,
    news: /^\* \d+ EXISTS/,
  },
  ManageSieve: {
    open: (host) => connect({ host, port: 4190 }),
    request: () => `AUTHENTICATE "PLAIN" "${base64(`\0${user}\0${password}`)}"\r\nNOOP "waiting"\r\n`,
    waiting: /^OK \(TAG "waiting"\)/,
  },
  JMAP: {
    open: (host) => connectTls({ host, port: 444, rejectUnauthorized: false }),
    request: (host) =>
      `GET /jmap/events?ping=0 HTTP/1.1\r\nHost: ${host.includes(':') ? `[${host}]` : host}:444\r\n` +
      `Authorization: Basic ${base64(`${user}:${password}`)}\r\n\r\n`,
    waiting: /^HTTP\/1.1 200/,
    news: /^event: state/,
  },
};

const REFUSAL = /^(?:(?:\w )?(?:NO|BAD) |HTTP\/1.1 [45])/;

/** Resolves when the connection has ended. */
function waitOnce(protocol: Protocol, address: string): Promise<void> {
  const { open, request, waiting, news } = dialogues[protocol];
  const socket = open(address).setTimeout(CONNECT_TIMEOUT_MS, () => socket.destroy());
  let port: number | undefined;
  const say = (what: WaiterEvent['what']): void => {
    if (port !== undefined) console.log(JSON.stringify({ protocol, address, port, what, atMs: Date.now() }));
  };
  socket.once('connect', () => socket.setTimeout(LOGIN_TIMEOUT_MS)).write(request(address));
  const onLine = (line: string): void => {
    if (port !== undefined) return news?.test(line) === true ? say('news') : undefined;
    if (REFUSAL.test(line)) socket.destroy();
    if (socket.destroyed || !waiting.test(line)) return;
    port = socket.setTimeout(0).localPort;
    say('waiting');
  };
  createInterface(socket)
    .on('line', onLine)
    .on('error', () => socket.destroy());
  return new Promise((resolve) => socket.on('error', () => socket.destroy()).once('close', () => resolve(say('lost'))));
}

async function keepWaiting(protocol: Protocol, address: string): Promise<void> {
  for (;;) {
    await waitOnce(protocol, address);
    await pause(RETRY_MS);
  }
}

/** The last argument is a folder, by which this program is found and ended. */
const addresses = process.argv.slice(2, -1);
await Promise.all(addresses.flatMap((address) => PROTOCOLS.map((protocol) => keepWaiting(protocol, address))));
