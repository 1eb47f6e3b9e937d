/**
 * Debian's Cyrus on loopback, with IMAP and either JMAP or CalDAV. Its packages conflict with Dovecot's, so they are
 * unpacked into a folder of their own. It needs root, to run as `nobody`.
 */
import { execFileSync, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { provide } from '../scripts/peers.ts';
import { freePort } from '../tests/support/free-ports.ts';
import { waitFor } from '../tests/support/wait.ts';
import { QuickImap } from './quick-imap.ts';

const CACHE = fileURLToPath(new URL('../node_modules/.cache/holdfast/cyrus', import.meta.url));
const PACKAGES = ['cyrus-imapd', 'cyrus-caldav', 'sasl2-bin', 'libsasl2-modules'];
const NOBODY = 65_534;
const ADDRESS = '127.0.0.1';
const PASSWORD = 'bench-password';

export interface Cyrus {
  readonly address: string;
  readonly imapPort: number;
  /** Over TCP, Nagle's algorithm would add 40 ms to most of its responses. */
  readonly httpSocket: string;
  readonly password: string;
  restart(): Promise<void>;
  stop(): Promise<void>;
}

type HttpModule = 'jmap' | 'caldav';

/** CalDAV needs none of these indexes, and is faster without them. */
function jmapSettings(folder: string): string {
  return `conversations: yes
conversations_counted_flags: \\Draft \\Flagged $IsMailingList $IsNotification $HasAttachment
search_engine: xapian
defaultsearchtier: first
firstsearchpartition-default: ${folder}/search
jmap_querycache_max_age: 5m
jmap_emailsearch_db_path: ${folder}/config/queries.db
`;
}

function settings(folder: string, module: HttpModule): string {
  return `configdirectory: ${folder}/config
defaultpartition: default
partition-default: ${folder}/mail
sievedir: ${folder}/sieve
servername: localhost
admins: admin
allowplaintext: yes
sasl_pwcheck_method: auxprop
sasl_auxprop_plugin: sasldb
sasl_sasldb_path: ${folder}/sasldb
sasl_mech_list: PLAIN
httpmodules: ${module}
${module === 'jmap' ? jmapSettings(folder) : ''}`;
}

export async function startCyrus(parent: string, users: readonly string[], module: HttpModule): Promise<Cyrus> {
  if (process.getuid?.() !== 0) throw new Error('Cyrus needs root');
  provide(PACKAGES, CACHE);
  const folder = join(parent, 'cyrus');
  for (const name of ['config/db', 'config/socket', 'mail', 'sieve', 'search'])
    mkdirSync(join(folder, name), { recursive: true });
  // The checkout may be in a home folder that `nobody` cannot enter.
  execFileSync('cp', ['-a', join(CACHE, 'root/usr'), folder]);
  const system = `/usr/lib/${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu`;
  const env = {
    LD_LIBRARY_PATH: `${folder}${system}:${folder}/usr/lib`,
    SASL_PATH: `${folder}${system}/sasl2:${system}/sasl2`,
    CYRUS_USER: 'nobody',
  };
  const [imapPort, httpSocket] = [await freePort(), join(folder, 'http')];
  const programs = join(folder, 'usr/lib/cyrus/bin');
  const service = (name: string, listen: string): string =>
    `${name} cmd="${programs}/${name}d -C ${folder}/imapd.conf" listen="${listen}" prefork=1\n`;
  const services = service('imap', `${ADDRESS}:${imapPort}`) + service('http', httpSocket);
  writeFileSync(join(folder, 'imapd.conf'), settings(folder, module));
  writeFileSync(join(folder, 'cyrus.conf'), `SERVICES {\n${services}}\n`);
  for (const user of ['admin', ...users]) {
    const words = ['-p', '-c', '-f', join(folder, 'sasldb'), '-u', 'localhost', user];
    execFileSync(join(folder, 'usr/sbin/saslpasswd2'), words, { env, input: PASSWORD });
  }
  chmodSync(parent, 0o755);
  execFileSync('chown', ['-R', `${NOBODY}:${NOBODY}`, folder]);
  const asNobody = { env, uid: NOBODY, gid: NOBODY, stdio: 'ignore' } as const;
  // Without this recovery, Cyrus rewrites a user's conversations database for every request.
  execFileSync(join(programs, 'ctl_cyrusdb'), ['-C', `${folder}/imapd.conf`, '-r'], asNobody);
  const words = ['-C', `${folder}/imapd.conf`, '-M', `${folder}/cyrus.conf`, '-p', `${folder}/pid`, '-D'];
  const start = () => startServer(join(programs, 'master'), words, asNobody);
  let stop = start();
  try {
    const admin = await logInAsAdmin(imapPort);
    for (const user of users) await admin.run(`CREATE user/${user}`);
    admin.close();
  } catch (error) {
    await stop();
    throw error;
  }
  const restart = async (): Promise<void> => {
    await stop();
    stop = start();
    (await logInAsAdmin(imapPort)).close();
  };
  return { address: ADDRESS, imapPort, httpSocket, password: PASSWORD, restart, stop: () => stop() };
}

/** Returns the function that stops it. */
function startServer(program: string, words: readonly string[], options: SpawnOptions): () => Promise<void> {
  const child = spawn(program, words, options);
  const exited = once(child, 'exit');
  return async () => {
    child.kill();
    await exited;
  };
}

function logInAsAdmin(port: number): Promise<QuickImap> {
  const login = { address: ADDRESS, port, user: 'admin', password: PASSWORD };
  return waitFor('Cyrus accepts a login', () => QuickImap.open(login));
}
