/**
 * One directory, mounted several times by sshfs, each over a connection of its own: what several hosts see of a file
 * server. The server is OpenSSH's for SFTP behind a plain port; nothing else is started, and no key is needed.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { accessSync, constants, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { waitFor } from '../support/wait.ts';

const SET_USER_ID = 0o4000;
const places = ['/usr/lib/openssh/sftp-server', '/usr/libexec/openssh/sftp-server', '/usr/lib/ssh/sftp-server'];
export const SFTP_SERVER = places.find((place) => existsSync(place));

/** Why nothing can be mounted here; false where it can. */
export function cannotMount(): string | false {
  if (SFTP_SERVER === undefined) return "OpenSSH's sftp-server is not installed";
  try {
    accessSync('/dev/fuse', constants.R_OK | constants.W_OK);
  } catch {
    return 'this machine has no /dev/fuse that this user may open';
  }
  if (process.getuid?.() === 0) return false;
  // One that was only unpacked, or is seen from a user namespace, does not become root.
  const helper = statSync('/usr/bin/fusermount3', { throwIfNoEntry: false });
  return helper?.uid === 0 && (helper.mode & SET_USER_ID) !== 0 ? false : 'mounting needs root, or fuse3 installed';
}

export class SshfsMounts {
  readonly folder = mkdtempSync(join(tmpdir(), 'holdfast-sshfs-'));
  /** As the server has it. */
  readonly real = join(this.folder, 'real');
  readonly #server: Server;
  readonly #children: ChildProcess[] = [];
  /** With what the server reads from each. */
  readonly #connections = new Map<Socket, Writable>();
  readonly #mounted: string[] = [];

  private constructor(server: Server) {
    this.#server = server;
    mkdirSync(this.real);
    server.on('connection', (socket) => this.#serve(socket));
  }

  static async open(): Promise<SshfsMounts> {
    const server = createServer();
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    return new SshfsMounts(server);
  }

  #serve(socket: Socket): void {
    const child = spawn(SFTP_SERVER ?? '', [], { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#children.push(child);
    this.#connections.set(socket, child.stdin);
    socket.on('error', () => child.kill());
    child.stdin.on('error', () => socket.destroy());
    socket.pipe(child.stdin);
    child.stdout.pipe(socket);
  }

  /** The path of one more mount. */
  async mount(name: string, options: readonly string[] = []): Promise<string> {
    const path = join(this.folder, name);
    mkdirSync(path);
    const { port } = this.#server.address() as AddressInfo;
    const before = this.#connections.size;
    const all = [`directport=${port}`, 'dir_cache=no', 'entry_timeout=0', 'attr_timeout=0', ...options];
    this.#children.push(
      spawn('sshfs', ['-f', '-o', all.join(','), `127.0.0.1:${this.real}`, path], { stdio: 'inherit' }),
    );
    this.#mounted.push(path);
    await waitFor(`${name} is mounted`, () =>
      // Its files are served by this process, so nothing may wait for them without letting it go on. The mount may be
      // there before its connection.
      Promise.resolve(this.#connections.size > before && isMounted(path) ? true : undefined),
    );
    return path;
  }

  /**
   * The file server is there and answers nothing, until the returned function is called. Its requests are held back
   * here: a process that is stopped by a signal goes on with anybody's SIGCONT.
   */
  hangs(): () => void {
    const held = [...this.#connections.entries()];
    for (const [socket, server] of held) socket.unpipe(server);
    return () => {
      for (const [socket, server] of held) socket.pipe(server);
    };
  }

  close(): void {
    for (const socket of this.#connections.keys()) socket.destroy();
    for (const child of this.#children) child.kill('SIGKILL');
    for (const path of this.#mounted) spawnSync('fusermount3', ['-u', '-z', path]);
    this.#server.close();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 200 });
  }
}

function isMounted(path: string): boolean {
  return readFileSync('/proc/mounts', 'utf8').includes(` ${path} `);
}
