/**
 * Packages as an administrator installs them: into an empty prefix of npm, from the tarball and from git, and as a
 * package for Debian. Each runs the demo outside of the repository, and takes and shows a message.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { findBuild } from '../../scripts/find-build.ts';
import { hasProgram } from '../../scripts/peers.ts';
import { projectRoot } from '../../scripts/source-tree.ts';
import { callerProxy } from '../support/caller-proxy.ts';
import { Demo, type DemoStart } from '../support/demo.ts';
import { signIn } from '../support/numbered-mail.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';
import { builtPackage } from './built-package.ts';

const INSTALLED_WITHIN_MS = 5 * 60_000;
const inDebian = fileURLToPath(new URL('../support/in-debian.sh', import.meta.url));
const canInstallDebian =
  ['dpkg', 'dpkg-deb', 'unshare', 'setpriv'].every(hasProgram) && spawnSync(inDebian, ['--can']).status === 0;

async function run(cwd: string, command: string, ...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram(command, words, { cwd, withinMs: INSTALLED_WITHIN_MS });
  assert.equal(code, 0, `${command} ${words.join(' ')}: ${stderr}`);
  return stdout.toString('utf8');
}

function emptyFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-package-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function servesMail(start: DemoStart, folder: string): Promise<void> {
  const demo = await Demo.start({ users: 2, ...start }, folder);
  try {
    const { address, ports, users } = demo.description;
    const to = users[0]?.address ?? '';
    const sender = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
    const outcomes = await sender.send(
      { sender: 'me@outside.test', recipients: [to] },
      Buffer.from('Subject: hello\r\n\r\nhello\r\n'),
    );
    assert.deepEqual(outcomes, ['acknowledged']);
    sender.close();
    const reader = await signIn(demo);
    await waitFor('the message is there', async () => {
      const { untagged } = await reader.ok('STATUS INBOX (MESSAGES)');
      return untagged.some(({ text }) => text.includes('MESSAGES 1)')) ? true : undefined;
    });
    reader.close();
  } finally {
    await demo.stop();
  }
}

/** This tree as a repository of its own, with what is not committed yet. */
async function repository(t: TestContext): Promise<string> {
  const folder = join(emptyFolder(t), 'holdfast.git');
  await run(projectRoot, 'git', 'init', '--quiet', '--bare', folder);
  const git = ['--git-dir', folder, '--work-tree', projectRoot, '-c', 'user.name=test', '-c', 'user.email=test@test'];
  await run(projectRoot, 'git', ...git, 'add', '--all');
  await run(projectRoot, 'git', ...git, 'commit', '--quiet', '--message', 'a package');
  return folder;
}

/** Returns the output of --version. */
async function servesFromNpm(t: TestContext, ...what: string[]): Promise<string> {
  const prefix = emptyFolder(t);
  // npm runs on the machine's own Node, as it does for a newcomer.
  const PATH = (process.env['PATH'] ?? '')
    .split(':')
    .filter((folder) => !folder.includes('node_modules'))
    .join(':');
  const options = { cwd: prefix, env: { PATH, ...callerProxy }, withinMs: INSTALLED_WITHIN_MS };
  const { code, stderr } = await runProgram('npm', ['install', '--global', '--prefix', prefix, ...what], options);
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /warn/i);
  const program = join(prefix, 'bin/holdfast');
  const version = await run(prefix, program, '--version');
  const page = readFileSync(join(prefix, 'lib/node_modules/holdfast/dist/console.js'), 'utf8');
  assert.ok(!page.includes('React.createElement'), 'the console is compiled for Preact');
  await servesMail({ program }, emptyFolder(t));
  return version;
}

test('packages: the tarball, installed by npm: no warning, and it serves mail', async (t) => {
  const version = await servesFromNpm(t, await builtPackage('.tgz'));
  assert.equal(version, await run(projectRoot, HOLDFAST, '--version'), 'the same build');
});

test('packages: the repository, installed by npm: builds itself and serves mail', async (t) => {
  const folder = await repository(t);
  const version = await servesFromNpm(t, '--loglevel=error', `git+file://${folder}`);
  assert.match(findBuild(folder, /build (\w+)/.exec(version)?.[1] ?? '') ?? version, / a package/);
});

test('packages: the package for Debian, in a root of its own: serves mail as its user', {
  skip: canInstallDebian ? false : 'needs dpkg, root and a mount namespace',
}, async (t) => {
  const folder = emptyFolder(t);
  await servesMail({ program: inDebian, env: { PACKAGE: await builtPackage('.deb'), FOLDER: folder } }, folder);
});
