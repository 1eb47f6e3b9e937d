/** python3-caldav as one user's client of her only calendar. The calls are those of python-caldav.py. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Owner } from '../daemon.ts';
import type { DavAccount } from './dav-account.ts';

const SCRIPT = fileURLToPath(new URL('./python-caldav.py', import.meta.url));

interface Calls {
  discover(): null;
  create(uid: string, text: string): number;
  changes(token: string | null): { token: string; changed: string[]; deleted: string[] };
  invite(text: string, attendees: readonly string[]): null;
  /** "METHOD UID" of each scheduling message. */
  inbox(): string[];
  acceptInInbox(uid: string): null;
  acceptInCalendar(uid: string): null;
  events(): { uid: string; answers: Record<string, string> }[];
  ownBusyTimes(day: string): string[];
  busyTimes(day: string, addresses: readonly string[]): Record<string, string[]>;
}

export class PythonCaldav {
  /** Of all responses so far to requests with credentials. */
  readonly statuses = new Set<number>();
  readonly #input: NodeJS.WritableStream;
  readonly #lines: AsyncIterator<string, undefined>;

  private constructor(t: Owner, account: DavAccount) {
    const child = spawn('/usr/bin/python3', [SCRIPT], { stdio: ['pipe', 'pipe', 'inherit'] });
    t.after(async () => void child.kill());
    this.#input = child.stdin;
    // Not as an argument: a demo's end kills every process group whose command line names its folder.
    this.#input.write(`${JSON.stringify(account)}\n`);
    this.#lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  }

  static async discover(t: Owner, account: DavAccount): Promise<PythonCaldav> {
    const client = new PythonCaldav(t, account);
    await client.call('discover');
    return client;
  }

  async call<Name extends keyof Calls>(name: Name, ...args: Parameters<Calls[Name]>): Promise<ReturnType<Calls[Name]>> {
    this.#input.write(`${JSON.stringify([name, ...args])}\n`);
    const { value } = await this.#lines.next();
    if (value === undefined) throw new Error('python3-caldav has exited');
    const outcome = JSON.parse(value) as { result: ReturnType<Calls[Name]>; error?: string; statuses: number[] };
    for (const status of outcome.statuses) this.statuses.add(status);
    if (outcome.error !== undefined) throw new Error(`${name} got ${outcome.statuses.join(', ')}: ${outcome.error}`);
    return outcome.result;
  }
}
