/**
 * Debian's Roundcube on PHP's own web server, with the configuration of docs/guide/roundcube.md and a database of its
 * own.
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Demo } from './demo.ts';
import { freePort } from './free-ports.ts';
import { waitFor } from './wait.ts';

const HOME = '/var/lib/roundcube/';
const UNPACKED = fileURLToPath(new URL(`../../node_modules/.cache/holdfast/peers/root${HOME}`, import.meta.url));
const MODULES = 'pdo pdo_sqlite mbstring intl dom xml ctype iconv fileinfo'.split(' ');

export async function startRoundcube(demo: Demo): Promise<{ url: string; errors(): string; stop(): void }> {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-roundcube-'));
  const home = existsSync(HOME) ? HOME : UNPACKED;
  mkdirSync(join(folder, 'config'));
  for (const name of ['defaults.inc.php', 'mimetypes.php'])
    symlinkSync(join('/etc/roundcube', name), join(folder, 'config', name));
  writeFileSync(join(folder, 'config/config.inc.php'), configuration(demo, folder));
  writeFileSync(join(folder, 'home.php'), `<?php define('INSTALL_PATH', '${home}');`);
  const settings = [
    ...MODULES.map((name) => `extension=${name}`),
    `auto_prepend_file=${folder}/home.php`,
    `session.save_path=${folder}`,
  ];
  const place = `127.0.0.1:${await freePort()}`;
  const words = ['-n', ...settings.flatMap((setting) => ['-d', setting]), '-S', place, '-t', home];
  const env = { ...process.env, ROUNDCUBE_CONFIG_DIR: join(folder, 'config') };
  const php = spawn('php8.2', words, { env, stdio: 'ignore' });
  const url = `http://${place}/`;
  const stop = (): void => {
    php.kill();
    rmSync(folder, { recursive: true, force: true });
  };
  await waitFor('Roundcube answers', () => fetch(url).catch(() => undefined));
  const log = join(folder, 'errors.log');
  return { url, stop, errors: () => (existsSync(log) ? readFileSync(log, 'utf8') : '') };
}

function configuration({ description: { address, ports } }: Demo, folder: string): string {
  const page = readFileSync(new URL('../../docs/guide/roundcube.md', import.meta.url), 'utf8');
  const ours: Record<string, number> = { 993: ports.imaps, 465: ports.submissions, 4190: ports.sieve };
  const documented = /```php\n(.*?)```/s.exec(page)?.[1] ?? '';
  const untrusted = "['ssl' => ['verify_peer' => false, 'verify_peer_name' => false]]";
  return `<?php
$config = [];
$config['db_dsnw'] = 'sqlite:///${folder}/roundcube.sqlite';
$config['des_key'] = 'a key of 24 characters..';
$config['log_dir'] = $config['temp_dir'] = '${folder}';
$config['enable_spellcheck'] = false;
$config['imap_conn_options'] = $config['smtp_conn_options'] = $config['managesieve_conn_options'] = ${untrusted};
${documented.replace(/mail\.example\.org:(\d+)/g, (_, port: string) => `${address}:${ours[port]}`)}`;
}
