/**
 * Dovecot for the site's IMAP users, on a machine in the same kind of network as ours. It has our certificate and our
 * password hash, syncs every write, and has the settings that its manual gives for many connections.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, linkSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { hashPassword } from '../../src/directory/login/password-hash.ts';
import type { Identity } from '../../src/platform/certificates/identity.ts';
import { machineRandom } from '../../src/platform/process/machine.ts';
import type { Owner } from '../../tests/machines/machines.ts';
import { startDovecot } from '../../tests/support/dovecot.ts';
import { NetworkLab } from '../../tests/support/network-lab.ts';
import { childrenOf, type ProcessFacts } from '../processes.ts';
import { MixedMail } from '../size-mail.ts';
import { whole } from '../table.ts';
import { CLIENTS, Generator, routeUsers } from './generator.ts';
import { oldMailOf, teamsOf } from './old-mail.ts';
import { addressOf, PASSWORD, PORTS } from './protocol.ts';

const SERVER = { machine: 'dovecot', address: '192.0.2.11' } as const;
/** Each idle session has an instance, also while it hibernates. */
const INOTIFY_LIMIT = '/proc/sys/fs/inotify/max_user_instances';
/** The others have had a command in the last seconds. */
const MIN_HIBERNATING_SHARE = 0.8;

export async function startDovecotSite(owner: Owner, parent: string, size: number, identity: Identity) {
  const lab = new NetworkLab(['public']);
  owner.after(() => lab.remove());
  for (const { machine, address } of [SERVER, CLIENTS])
    lab.addMachine(machine, [{ card: 'eth0', bridge: 'public', addresses: [`${address}/24`] }]);
  routeUsers(lab, [SERVER.machine]);
  const users = new Generator(lab, size, { addresses: [SERVER.address] });
  owner.after(() => users.stop());
  const [connections, inotifyLimit] = [2 * size, Number(readFileSync(INOTIFY_LIMIT, 'utf8'))];
  writeFileSync(INOTIFY_LIMIT, String(inotifyLimit + connections));
  owner.after(() => writeFileSync(INOTIFY_LIMIT, String(inotifyLimit)));

  const [teams, mail, mailFolder] = [teamsOf(size), new MixedMail(), join(parent, 'dovecot', 'mail')];
  const filled = teams.map((team) => ({ user: addressOf(team[0] ?? 0), folder: '', messages: oldMailOf(team, mail) }));
  const [settings, accounts] = [settingsOf(parent, connections, identity), await accountsOf(parent, size, mailFolder)];
  const dovecot = await startDovecot(parent, filled, 'sdbox', settings, accounts, lab.space(SERVER.machine));
  if (dovecot === undefined) throw new Error('Dovecot needs root, and "npm run peers" to fetch it');
  owner.after(() => void dovecot.stop());
  for (const [first = '', ...others] of teams.map((team) => team.map((user) => join(mailFolder, addressOf(user)))))
    for (const other of others) cloneMailbox(first, other);
  execFileSync('chown', ['-R', 'mail:mail', mailFolder]);
  execFileSync('sync', ['--file-system', mailFolder]);

  const processes = (): ProcessFacts[] => [
    { host: SERVER.machine, role: 'dovecot', pid: dovecot.pid },
    ...childrenOf(SERVER.machine, dovecot.pid),
  ];
  const checkHibernation = (): void => {
    const awake = processes().filter(({ role }) => role === 'imap').length;
    process.stdout.write(`${whole(connections)} sessions have ${whole(awake)} imap processes; the rest hibernate\n`);
    if (awake > connections * (1 - MIN_HIBERNATING_SHARE)) throw new Error("Dovecot's sessions do not hibernate");
  };
  return { users, processes, checkHibernation, stop: () => dovecot.stop() };
}

/** Messages are hard links, as after a delivery to several recipients. */
function cloneMailbox(from: string, to: string): void {
  mkdirSync(to);
  for (const entry of readdirSync(from, { recursive: true, withFileTypes: true })) {
    const source = join(entry.parentPath, entry.name);
    const target = join(to, relative(from, source));
    if (entry.isDirectory()) mkdirSync(target, { recursive: true });
    else (entry.name.startsWith('u.') ? linkSync : copyFileSync)(source, target);
  }
}

async function accountsOf(parent: string, size: number, mailFolder: string): Promise<string> {
  const [file, hash] = [join(parent, 'passwd'), await hashPassword(PASSWORD, machineRandom)];
  writeFileSync(file, Array.from({ length: size }, (_, user) => `${addressOf(user)}:{ARGON2ID}${hash}\n`).join(''));
  return `
passdb {
  driver = passwd-file
  args = ${file}
}
userdb {
  driver = static
  args = uid=mail gid=mail home=${mailFolder}/%u allow_all_users=yes
}`;
}

/** An imap process serves one session after another, and ends soon when there is none. */
function settingsOf(parent: string, connections: number, { certificate, key }: Identity): string {
  writeFileSync(join(parent, 'certificate.pem'), certificate);
  writeFileSync(join(parent, 'key.pem'), key, { mode: 0o600 });
  return `
listen = ${SERVER.address}
ssl = yes
ssl_cert = <${parent}/certificate.pem
ssl_key = <${parent}/key.pem
auth_cache_size = 10M
auth_cache_verify_password_with_worker = yes
imap_hibernate_timeout = 5s
default_client_limit = ${connections + 1_000}
default_vsz_limit = 2G
namespace inbox {
  inbox = yes
  mailbox Sent {
    auto = create
  }
  mailbox Trash {
    auto = create
  }
}
service imap-login {
  inet_listener imaps {
    port = ${PORTS.imaps}
  }
}
service imap {
  user = mail
  service_count = 1000
  idle_kill = 5s
  process_limit = ${connections}
  unix_listener imap-master {
    user = $default_internal_user
  }
}
service lmtp {
  user = mail
  process_min_avail = 2
  inet_listener lmtp {
    port = ${PORTS.lmtp}
  }
}`;
}
