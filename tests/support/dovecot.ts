/**
 * Dovecot beside ours: an instance of its own on loopback, in a folder of its own, with every write synced.
 * It keeps one copy, and its login processes are kept, as its manual advises for speed.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePort } from './free-ports.ts';
import { waitFor } from './wait.ts';

const DOVECOT = '/usr/sbin/dovecot';
const DOVEADM = '/usr/bin/doveadm';
const END_MS = 1_000;
const PASSWORD = 'secret';

export interface PrivateDovecot {
  /** Of the process that starts the others. */
  readonly pid: number;
  readonly imapPort: number;
  readonly lmtpPort: number;
  readonly password: string;
  /** Runs doveadm on it. */
  administer(words: readonly string[], input: Buffer): void;
  stop(): Promise<void>;
}

/** Messages that it finds when it starts. Hundreds of thousands by APPEND would take it an hour. */
export interface FilledFolder {
  readonly user: string;
  /** Of Maildir++: '' for INBOX, '.Name' for another one. */
  readonly folder: string;
  readonly messages: Iterable<Buffer>;
  /** Of the message with this number. Absent: no flags, and now. */
  readonly factsOf?: (index: number) => MaildirFacts;
}

export interface MaildirFacts {
  /** Letters in the order of the alphabet, such as FRS. */
  readonly flags: string;
  readonly dateMs: number;
}

/**
 * Undefined where it is not installed, or we are not root. `settings`: further lines of its configuration.
 * `accounts`: its passdb and userdb. By default every name logs in with one password. `space`: a network namespace.
 */
export async function startDovecot(
  parent: string,
  filled: readonly FilledFolder[] = [],
  format: 'maildir' | 'mdbox' | 'sdbox' = 'maildir',
  settings = '',
  accounts = anyAccount(join(parent, 'dovecot')),
  space?: string,
): Promise<PrivateDovecot | undefined> {
  if (!existsSync(DOVECOT) || process.getuid?.() !== 0) return undefined;
  const folder = join(parent, 'dovecot');
  for (const name of ['run', 'state', 'mail']) mkdirSync(join(folder, name), { recursive: true });
  const maildirs = join(folder, 'mail', format === 'maildir' ? '' : 'maildirs');
  for (const each of filled) fillMaildir(join(maildirs, each.user, each.folder), each);
  spawnSync('chown', ['-R', 'mail:mail', join(folder, 'mail')]);
  spawnSync('chmod', ['a+x', parent, folder]);
  const [imapPort, lmtpPort] = [await freePort(), await freePort()];
  const file = join(folder, 'dovecot.conf');
  writeFileSync(file, [configuration(folder, format, imapPort, lmtpPort), accounts, settings].join('\n'));
  const [program, ...words] = space === undefined ? [DOVECOT] : ['ip', 'netns', 'exec', space, DOVECOT];
  const server = spawn(program, [...words, '-F', '-c', file], { stdio: ['ignore', 'inherit', 'inherit'] });
  await untilAnswers(file);
  if (format !== 'maildir') for (const user of new Set(filled.map((each) => each.user))) convert(file, maildirs, user);
  const administer = (words: readonly string[], input: Buffer): void => {
    execFileSync(DOVEADM, ['-c', file, ...words], { input });
  };
  return { pid: server.pid ?? 0, imapPort, lmtpPort, password: PASSWORD, administer, stop: () => end(server) };
}

function fillMaildir(path: string, { messages, factsOf }: FilledFolder): void {
  for (const name of ['cur', 'new', 'tmp']) mkdirSync(join(path, name), { recursive: true });
  let index = 0;
  for (const message of messages) {
    const { flags = '', dateMs } = factsOf?.(index) ?? {};
    const file = join(path, 'cur', `${1_000_000 + index++}.M1P1.bench:2,${flags}`);
    writeFileSync(file, message);
    if (dateMs !== undefined) utimesSync(file, dateMs / 1_000, dateMs / 1_000);
  }
}

/** From his Maildir into the format that the server has, synced once at the end. */
function convert(file: string, maildirs: string, user: string): void {
  const source = join(maildirs, user);
  const words = ['-c', file, '-o', 'mail_fsync=never', 'import', '-s', '-u', user, `maildir:${source}`, '', 'all'];
  const { status, stderr } = spawnSync(DOVEADM, words, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`doveadm import: ${stderr}`);
  rmSync(source, { recursive: true });
  spawnSync('sync', ['--file-system', maildirs]);
}

function anyAccount(folder: string): string {
  return `
passdb {
  driver = static
  args = password=${PASSWORD}
}
userdb {
  driver = static
  args = uid=mail gid=mail home=${folder}/mail/%u allow_all_users=yes
}`;
}

function configuration(folder: string, format: string, imapPort: number, lmtpPort: number): string {
  return `
protocols = imap lmtp
base_dir = ${folder}/run
state_dir = ${folder}/state
log_path = ${folder}/dovecot.log
listen = 127.0.0.1
ssl = no
disable_plaintext_auth = no
mail_location = ${format}:${folder}/mail/%u
mail_fsync = always
mail_uid = mail
mail_gid = mail
first_valid_uid = 1
mail_max_userip_connections = 1000
default_process_limit = 300
default_client_limit = 4000
service imap-login {
  service_count = 0
  process_min_avail = 2
  inet_listener imap {
    port = ${imapPort}
  }
  inet_listener imaps {
    port = 0
  }
}
service lmtp {
  inet_listener lmtp {
    port = ${lmtpPort}
  }
}
`;
}

async function untilAnswers(file: string): Promise<void> {
  const ask = () => spawnSync(DOVEADM, ['-c', file, 'service', 'status', 'imap-login']);
  await waitFor('Dovecot answers', async () => ask().status === 0 || undefined);
}

async function end(server: ChildProcess): Promise<void> {
  if (server.exitCode !== null) return;
  const exited = new Promise((resolve) => server.once('exit', resolve));
  server.kill('SIGTERM');
  await exited;
  // Its workers end a moment later.
  await pause(END_MS);
}
