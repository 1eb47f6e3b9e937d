/** Postfix as a relay beside ours: an instance of its own on loopback, in a folder of its own, as packaged. */
import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LOOPBACK, type Place } from './daemon.ts';
import { freePort } from './free-ports.ts';

const POSTFIX = '/usr/sbin/postfix';
const MASTER = '/usr/share/postfix/master.cf.dist';

export interface PostfixRelay {
  readonly port: number;
  log(): string;
  stop(): void;
}

/**
 * Undefined where it is not installed, or we are not root. `settings`: further lines of main.cf. On a machine of its
 * own it has port 25.
 */
export async function startPostfix(
  parent: string,
  nextPort: number,
  settings: Readonly<Record<string, string>> = {},
  { address, within }: Place = LOOPBACK,
): Promise<PostfixRelay | undefined> {
  if (!existsSync(POSTFIX) || !existsSync(MASTER) || process.getuid?.() !== 0) return undefined;
  const folder = join(parent, 'postfix');
  const [configuration, spool, data] = ['conf', 'spool', 'data'].map((name) => join(folder, name));
  for (const each of [configuration, spool, data]) mkdirSync(each ?? '', { recursive: true });
  // Its processes are another user's.
  chmodSync(parent, 0o755);
  const port = within.length === 0 ? await freePort() : 25;
  const main = {
    compatibility_level: '3.6',
    queue_directory: spool,
    data_directory: data,
    inet_interfaces: 'loopback-only',
    inet_protocols: 'ipv4',
    mydestination: '',
    mynetworks: '127.0.0.0/8',
    smtpd_relay_restrictions: 'permit_mynetworks, reject',
    smtpd_client_connection_count_limit: '0',
    relayhost: `[127.0.0.1]:${nextPort}`,
    alias_maps: '',
    alias_database: '',
    maillog_file_prefixes: folder,
    maillog_file: join(folder, 'postfix.log'),
    ...settings,
  };
  const text = Object.entries(main).map(([name, value]) => `${name} = ${value}\n`);
  writeFileSync(join(configuration ?? '', 'main.cf'), text.join(''));
  const master = readFileSync(MASTER, 'utf8')
    .replace(/^smtp +inet .*$/m, `${address}:${port} inet n - n - - smtpd`)
    .replace(/^(\S+ +(?:unix|fifo|unix-dgram) +\S+ +\S+ +)y/gm, '$1n');
  writeFileSync(join(configuration ?? '', 'master.cf'), master);
  const run = (word: string) =>
    spawnSync('env', [...within, POSTFIX, '-c', configuration ?? '', word], { encoding: 'utf8' });
  // It takes the data folder only as its own.
  spawnSync('chown', ['postfix', data ?? '']);
  const { status, stderr } = run('start');
  if (status !== 0) throw new Error(`Postfix does not start: ${stderr.trim()}`);
  return { port, log: () => readFileSync(main.maillog_file, 'utf8'), stop: () => void run('stop') };
}
