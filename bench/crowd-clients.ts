/**
 * A process with many IMAP clients, each of which has logged in, selected its inbox and sent IDLE. On its parent's
 * message each sends a command. A client that is disconnected reconnects at once, as mail clients do.
 *
 * Started by crowd.ts, with its task as JSON in the only argument.
 */
import { connect, type Socket } from 'node:net';
import { machineClock } from '../src/platform/process/machine.ts';

export interface CrowdTask {
  readonly address: string;
  readonly port: number;
  readonly clients: number;
  readonly users: readonly { readonly address: string; readonly password: string }[];
}

export type CrowdReport =
  | { readonly type: 'idle' }
  /** `atMs`: on CLOCK_MONOTONIC. */
  | { readonly type: 'served'; readonly atMs: number; readonly cutOff: number };

/** Concurrent logins before the measurement. After the failover, all clients log in at once. */
const ENTERING = 100;
const RETRY_MS = 250;
const ANSWER_LIMIT_MS = 5_000;

const task = JSON.parse(process.argv[2] ?? '{}') as CrowdTask;
let waiting = 0;
let served = 0;
let cutOff = 0;
let isAsking = false;

/** The command that follows each tagged OK. */
const STEPS = ['b SELECT INBOX', 'c IDLE'];

class Client {
  readonly #login: string;
  #socket: Socket | undefined;
  #step = 0;
  #wasIdle = false;
  #isServed = false;
  #limit: NodeJS.Timeout | undefined;
  readonly #onIdle: () => void;

  constructor(number: number, onIdle: () => void) {
    const { address = '', password = '' } = task.users[number % task.users.length] ?? {};
    this.#login = `a LOGIN "${address}" "${password}"\r\n`;
    this.#onIdle = onIdle;
  }

  start(): void {
    this.#step = 0;
    const socket = connect({ host: task.address, port: task.port, noDelay: true });
    this.#socket = socket;
    // While the address moves, a connection may get no response.
    if (isAsking) this.#limit = setTimeout(() => socket.destroy(), ANSWER_LIMIT_MS);
    socket.on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => this.#onLines(bytes.toString('latin1')));
    socket.on('close', () => this.#lost());
  }

  ask(): void {
    this.#socket?.write('DONE\r\nd NOOP\r\n');
  }

  #onLines(text: string): void {
    if (text.startsWith('* OK ') && this.#step === 0) this.#socket?.write(this.#login);
    if (/^[ab] (NO|BAD) /m.test(text)) return void this.#socket?.destroy();
    if (/^[ab] OK/m.test(text)) this.#socket?.write(`${STEPS[this.#step++]}\r\n`);
    if (/^\+ /m.test(text)) this.#nowIdle();
    if (/^d OK/m.test(text)) this.#nowServed();
  }

  #nowIdle(): void {
    if (this.#wasIdle) return this.#nowServed();
    this.#wasIdle = true;
    this.#onIdle();
  }

  #nowServed(): void {
    clearTimeout(this.#limit);
    if (!isAsking || this.#isServed) return;
    this.#isServed = true;
    served += 1;
    if (served === task.clients) report({ type: 'served', atMs: machineClock.monotonicMs(), cutOff });
  }

  #lost(): void {
    clearTimeout(this.#limit);
    if (this.#isServed) return;
    if (this.#wasIdle && this.#step === STEPS.length) cutOff += 1;
    setTimeout(() => this.start(), RETRY_MS * (0.5 + Math.random()));
  }
}

function report(message: CrowdReport): void {
  process.send?.(message);
}

const clients = Array.from({ length: task.clients }, (_, number) => new Client(number, enterNext));
let next = 0;

function enterNext(): void {
  waiting += 1;
  if (waiting === task.clients) report({ type: 'idle' });
  clients[next++]?.start();
}

for (const client of clients.slice(0, ENTERING)) client.start();
next = ENTERING;
process.on('message', () => {
  isAsking = true;
  for (const client of clients) client.ask();
});
process.on('disconnect', () => process.exit(0));
