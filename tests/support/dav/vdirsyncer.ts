/** One device of a user, on which vdirsyncer keeps a folder of files for each calendar and address book. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { Daemon, LOOPBACK, type Owner } from '../daemon.ts';
import { runProgram } from '../program.ts';
import type { DavAccount } from './dav-account.ts';

type Pair = 'caldav' | 'carddav';

function pairSettings(pair: Pair, folder: string, { origin, caFile, address, password }: DavAccount): string {
  return `
[pair ${pair}]
a = "${pair}_local"
b = "${pair}_server"
collections = ["from b"]

[storage ${pair}_local]
type = "filesystem"
path = "${folder}/${pair}"
fileext = "${pair === 'caldav' ? '.ics' : '.vcf'}"

[storage ${pair}_server]
type = "${pair}"
url = "${origin}"
verify = "${caFile}"
username = "${address}"
password = "${password}"
`;
}

export class Vdirsyncer {
  /** Of all responses so far. */
  readonly statuses = new Set<number>();
  readonly #folder: string;
  readonly #settings: string;

  private constructor(t: Owner, account: DavAccount) {
    const home = new Daemon(t, LOOPBACK);
    this.#folder = home.folder;
    const pairs = pairSettings('caldav', home.folder, account) + pairSettings('carddav', home.folder, account);
    this.#settings = home.write('config', `[general]\nstatus_path = "${home.folder}/status"\n${pairs}`);
  }

  static async discover(t: Owner, account: DavAccount): Promise<Vdirsyncer> {
    const device = new Vdirsyncer(t, account);
    // It asks before it creates each local folder.
    await device.#run('discover', 'y\n'.repeat(10));
    return device;
  }

  /** Rejects if any object could not be synced. */
  async sync(): Promise<void> {
    await this.#run('sync', '');
  }

  folders(pair: Pair): readonly string[] {
    return globSync(join(this.#folder, pair, '*'));
  }

  async #run(command: string, input: string): Promise<void> {
    const words = ['--verbosity', 'DEBUG', '--config', this.#settings, command];
    const { code, stderr } = await runProgram('vdirsyncer', words, { input });
    const statuses = [...stderr.matchAll(/^debug: (\d{3})$/gm)].map(([, status]) => Number(status));
    for (const status of statuses) this.statuses.add(status);
    assert.equal(code, 0, `vdirsyncer ${command} failed:\n${stderr.replace(/^debug: .*\n/gm, '')}`);
    assert.ok(statuses.length > 0, 'vdirsyncer logs the status of each response');
  }
}

/** The text of each file, by its name without the extension. vdirsyncer names a file after its UID. */
export function objectsIn(...folders: readonly string[]): Map<string, string> {
  const paths = folders.flatMap((folder) => globSync(join(folder, '*.{ics,vcf}')));
  return new Map(paths.map((path) => [basename(path, extname(path)), readFileSync(path, 'utf8')]));
}
