/**
 * Prepares a fresh machine: installs whatever is missing, then runs the real script on the project's own Node. This
 * file is plain JavaScript, so that a Node which is too old can still say so.
 *
 *   node scripts/bootstrap.mjs scripts/ok.ts --option   everything, then that script
 *   node scripts/bootstrap.mjs --production             only what serving needs; runs nothing
 *
 * The project's Node is an optional package, one for each platform. If npm leaves it out, scripts silently fall back to
 * the old Node. So this file checks which Node really runs.
 */
import { spawn, spawnSync } from 'node:child_process';
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { constants as osConstants } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const binaries = join(root, 'node_modules', '.bin');
const state = join(root, 'node_modules', '.cache', 'holdfast');
const ready = join(state, 'ready');
/**
 * Exists until an installation has succeeded. It is a symbolic link to the installing process's id, because a link is
 * created together with its content. It lies outside node_modules, which `npm ci` empties.
 */
const installLock = join(root, '.installing');
const INSTALL_WAIT_MS = 15 * 60_000;
const INSTALL_POLL_MS = 200;

const nodeFloor = '26.10.0';
/** Older SQLite versions can corrupt a WAL database that two connections use. */
const sqliteFloor = '3.51.3';

/** A fatal error that is printed as one line, without a stack trace. */
class Impossible extends Error {}

/**
 * Whether a dotted version is `floor` or newer.
 * @param {string} version
 * @param {string} floor
 */
export function atLeast(version, floor) {
  const have = version.split('.').map((part) => Number.parseInt(part, 10));
  const need = floor.split('.').map((part) => Number.parseInt(part, 10));
  for (const [index, least] of need.entries()) {
    const part = have[index] ?? 0;
    if (part !== least) return part > least;
  }
  return true;
}

/**
 * The packages that the lockfile names and the installed tree lacks or has in another version. Optional ones are left
 * out: which of them are there depends on the machine.
 * @typedef {{ packages?: Record<string, { version?: string, dev?: boolean, optional?: boolean,
 * devOptional?: boolean, link?: boolean }> }} Lock
 * @param {Lock} lock
 * @param {Lock} installed
 * @param {{ production: boolean }} options
 */
export function outOfStep(lock, installed, { production }) {
  const missing = [];
  for (const [path, wanted] of Object.entries(lock.packages ?? {})) {
    const unneeded = path === '' || wanted.link || wanted.optional || wanted.devOptional || (production && wanted.dev);
    if (!unneeded && installed.packages?.[path]?.version !== wanted.version) missing.push(path);
  }
  return missing;
}

/** @param {string} path @returns {Lock | undefined} */
function readLock(path) {
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : undefined;
}

/** @param {string[]} args @param {boolean} shown whether npm may write to the terminal */
function npm(args, shown) {
  const path = (process.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== binaries);
  const child = spawnSync('npm', [...args, '--include=dev', '--no-audit', '--no-fund', '--loglevel=error'], {
    cwd: root,
    // npm removes the very folder from which an `npm run` may have taken its Node.
    env: { ...process.env, PATH: path.join(delimiter) },
    encoding: 'utf8',
    stdio: ['ignore', shown ? 2 : 'pipe', shown ? 2 : 'pipe'],
  });
  if (child.error) throw new Impossible(`Cannot run npm: ${child.error.message}. Install npm, then try again.`);
  return { ok: child.status === 0, output: `${child.stdout ?? ''}${child.stderr ?? ''}` };
}

/**
 * `npm ci` empties node_modules, and the third-party programs there (scripts/peers.ts) take minutes to fetch again.
 * @template T
 * @param {() => T} install
 */
function keepingPeers(install) {
  const [peers, aside] = [join(state, 'peers'), join(root, '.peers-aside')];
  if (existsSync(peers) && !existsSync(aside)) renameSync(peers, aside);
  try {
    return install();
  } finally {
    if (existsSync(aside) && !existsSync(peers)) {
      mkdirSync(state, { recursive: true });
      renameSync(aside, peers);
    }
  }
}

/** @param {unknown} error */
function codeOf(error) {
  return error instanceof Error && 'code' in error ? String(error.code) : undefined;
}

/** @returns {number | undefined} the process that holds the installation's lock, or held it when it ended */
function installerId() {
  try {
    return Number(readlinkSync(installLock));
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** In a container, an earlier process may have had this one's id. @param {number} id */
function isOtherProcess(id) {
  try {
    return id !== process.pid && process.kill(id, 0);
  } catch (error) {
    return codeOf(error) === 'EPERM';
  }
}

/** Waits until no other process installs, and takes the lock. Returns whether an earlier installation is unfinished. */
function lockInstallation() {
  let isUnfinished = false;
  for (let waitedMs = 0; waitedMs < INSTALL_WAIT_MS; waitedMs += INSTALL_POLL_MS) {
    const holder = installerId();
    if (holder !== undefined && isOtherProcess(holder)) {
      if (waitedMs === 0) console.error(`Waiting for process ${holder}, which is installing the packages.`);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, INSTALL_POLL_MS);
      continue;
    }
    try {
      // The holder may have finished and ended since the first reading.
      if (holder !== undefined && installerId() === holder) {
        isUnfinished = true;
        rmSync(installLock, { force: true });
      }
      symlinkSync(String(process.pid), installLock);
      return isUnfinished;
    } catch (error) {
      if (codeOf(error) === 'EEXIST') continue;
      throw new Impossible(
        `Cannot install packages: ${root} is not writable (${codeOf(error)}). Run this as its owner.`,
      );
    }
  }
  throw new Impossible(
    `Cannot install packages: process ${installerId()} is still installing them. If it is not, remove ${installLock} and node_modules, then try again.`,
  );
}

/** @param {Lock} lock @param {{ production: boolean }} options */
function missingPackages(lock, options) {
  return outOfStep(lock, readLock(join(root, 'node_modules', '.package-lock.json')) ?? {}, options);
}

/**
 * An interrupted installation is repeated, whatever npm lists as installed.
 * @param {{ production: boolean }} options
 */
function installPackages(options) {
  const lock = readLock(join(root, 'package-lock.json'));
  if (!lock)
    throw new Impossible('Cannot install packages: package-lock.json is missing. Take it from the repository.');
  if (missingPackages(lock, options).length === 0 && installerId() === undefined) return;
  if (lockInstallation() || missingPackages(lock, options).length > 0) runInstallation(lock);
  rmSync(installLock, { force: true });
}

/**
 * A lockfile that was written where the registry lacks the optional packages of other platforms does not list them,
 * and `npm ci` refuses such a file (EUSAGE). `npm install --no-save` takes the same exact versions from it and writes
 * nothing back; that it did is checked afterwards in both cases.
 * @param {Lock} lock
 */
function runInstallation(lock) {
  console.error('Installing packages (npm ci); this happens once.');
  const clean = keepingPeers(() => npm(['ci'], false));
  if (!clean.ok && !clean.output.includes('code EUSAGE')) {
    throw new Impossible(`${clean.output}\nCannot install packages: npm ci failed, its reason stands above.`);
  }
  if (!clean.ok && !npm(['install', '--no-save'], true).ok) {
    throw new Impossible('Cannot install packages: npm install failed, its reason stands above.');
  }
  const wrong = missingPackages(lock, { production: false });
  if (wrong.length > 0) {
    throw new Impossible(`Cannot install packages: ${wrong.slice(0, 3).join(', ')} differ from package-lock.json.`);
  }
}

/** Whether this is a Debian on which programs may be installed. */
function canUseApt() {
  return existsSync('/etc/debian_version') && existsSync('/usr/bin/apt-get') && process.getuid?.() === 0;
}

/** @param {string[]} packages */
function aptInstall(packages) {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  console.error(`Installing ${packages.join(', ')} (apt-get).`);
  const quiet = ['-qq', '-o', 'Dpkg::Use-Pty=0'];
  const steps = [
    ['apt-get', ...quiet, 'update'],
    ['apt-get', ...quiet, 'install', '-y', '--no-install-recommends', ...packages],
  ];
  return steps.every(([command = '', ...args]) => {
    return spawnSync(command, args, { env, stdio: ['ignore', 'ignore', 2], timeout: 300_000 }).status === 0;
  });
}

/** @param {string} binary @returns {{ node: string, sqlite: string } | { failure: string }} */
function versionsOf(binary) {
  const program = 'console.log(process.versions.node, process.versions.sqlite ?? "0")';
  const child = spawnSync(binary, ['-e', program], { encoding: 'utf8', env: { ...process.env, NODE_OPTIONS: '' } });
  if (child.status !== 0) return { failure: child.error?.message ?? child.stderr.trim() };
  const [node = '0', sqlite = '0'] = child.stdout.trim().split(' ');
  return { node, sqlite };
}

/** @param {string} path */
function isExecutable(path) {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/**
 * The versions of `binary`. Slim systems lack one library, which is installed for serving only: tests change nothing
 * outside the checkout.
 * @param {string} binary
 * @param {{ production: boolean }} options
 */
function startedVersions(binary, { production }) {
  const versions = versionsOf(binary);
  if (!('failure' in versions)) return versions;
  if (!versions.failure.includes('libatomic.so.1')) {
    throw new Impossible(
      `Cannot start ${binary}: ${versions.failure.split('\n')[0]}. Remove node_modules and try again.`,
    );
  }
  const again = production && canUseApt() && aptInstall(['libatomic1']) ? versionsOf(binary) : versions;
  if (!('failure' in again)) return again;
  throw new Impossible(
    'Cannot start Node: the library libatomic.so.1 is missing. Install the package libatomic1 (Fedora: libatomic), then try again.',
  );
}

/**
 * The Node to use: the one that the project brings, or, in its absence, the one that runs this if it is new enough.
 * @param {{ production: boolean }} options
 */
function findRuntime(options) {
  const own = join(binaries, 'node');
  const usesOwn = isExecutable(own);
  const { node, sqlite } = usesOwn
    ? startedVersions(own, options)
    : { node: process.versions.node, sqlite: process.versions['sqlite'] ?? '0' };
  if (atLeast(node, nodeFloor) && atLeast(sqlite, sqliteFloor)) return usesOwn ? own : process.execPath;
  const cause = usesOwn
    ? ''
    : ' npm has not installed the optional package with Node. Run "npm ci --include=dev --include=optional" or';
  throw new Impossible(
    `Cannot use Node ${node} with SQLite ${sqlite}: Holdfast needs Node ${nodeFloor} with SQLite ${sqliteFloor}, or newer.${cause || ' Run "npm ci" or'} install such a Node.`,
  );
}

/** Installs and checks what is missing; returns the Node to run with. @param {{ production: boolean }} options */
function prepare(options) {
  installPackages(options);
  const own = join(binaries, 'node');
  const lock = readFileSync(join(root, 'package-lock.json'), 'utf8');
  if (existsSync(ready) && isExecutable(own) && readFileSync(ready, 'utf8') === lock) return own;
  const runtime = findRuntime(options);
  try {
    mkdirSync(state, { recursive: true });
    writeFileSync(ready, lock);
  } catch (error) {
    // An installation that is read-only for this user works too. The check then runs at every start.
    const code = codeOf(error);
    if (code !== 'EACCES' && code !== 'EROFS' && code !== 'EPERM') throw error;
  }
  return runtime;
}

/**
 * Imitates exec(2): forwards signals to the program that it starts, and exits with its code.
 * @param {string} runtime
 * @param {string[]} args
 */
function become(runtime, args) {
  const env = {
    ...process.env,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? join(state, 'compiled'),
    PATH: `${binaries}${delimiter}${process.env['PATH'] ?? ''}`,
  };
  const child = spawn(runtime, args, { cwd: root, env, stdio: 'inherit' });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'])) {
    process.on(signal, () => child.kill(signal));
  }
  child.on('error', (error) => {
    console.error(`Cannot start ${runtime}: ${error.message}.`);
    process.exit(1);
  });
  child.on('exit', (code, signal) => {
    process.exit(signal === null ? (code ?? 1) : 128 + osConstants.signals[signal]);
  });
}

/** @param {string[]} args */
function main(args) {
  const production = args[0] === '--production';
  try {
    const runtime = prepare({ production });
    if (!production && args.length > 0) become(runtime, args);
  } catch (error) {
    if (!(error instanceof Impossible)) throw error;
    console.error(error.message);
    process.exitCode = 1;
  }
}

if (process.argv[1] && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) main(process.argv.slice(2));
