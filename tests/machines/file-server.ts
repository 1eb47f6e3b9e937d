/**
 * A file server on a machine of its own: OpenSSH's for SFTP, behind a plain port, as sshfs takes it. Over another port
 * a machine is cut off: its server's process is gone before the answer, and what it still sends is counted and reaches
 * no file. `file-server.ts FOLDER NAME=ADDRESS …`, with the folder by which whoever clears up finds it. A line "cut
 * NAME" is answered with "gone", "admit NAME" with the number of those bytes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { SFTP_SERVER } from '../peers/sshfs-mounts.ts';
import { FENCE_PORT, FILES_PORT } from './shared-files.ts';

const names = new Map(
  process.argv.slice(3).map((word) => {
    const [name = '', address = ''] = word.split('=');
    return [address, name];
  }),
);
const serving = new Map<ChildProcess, { readonly socket: Socket; readonly machine: string }>();
/** With the bytes that came afterwards. */
const cut = new Map<string, number>();

const files = createServer((socket) => {
  const machine = names.get(socket.remoteAddress ?? '') ?? '';
  socket.on('error', () => socket.destroy());
  if (machine === '' || cut.has(machine)) return socket.destroy();
  const child = spawn(SFTP_SERVER ?? '', [], { stdio: ['pipe', 'pipe', 'inherit'] });
  serving.set(child, { socket, machine });
  child.once('exit', () => serving.delete(child));
  child.stdin.on('error', () => socket.unpipe(child.stdin));
  socket.pipe(child.stdin);
  child.stdout.pipe(socket, { end: false });
  socket.once('close', () => child.kill());
});

async function cutOff(machine: string): Promise<string> {
  cut.set(machine, cut.get(machine) ?? 0);
  const own = [...serving].filter(([, { machine: whose }]) => whose === machine);
  await Promise.all(
    own.map(async ([child, { socket }]) => {
      socket.unpipe();
      socket.on('data', (late) => {
        cut.set(machine, (cut.get(machine) ?? 0) + late.length);
        socket.destroy();
      });
      socket.resume();
      child.kill('SIGKILL');
      await once(child, 'exit');
    }),
  );
  return 'gone';
}

function admit(machine: string): string {
  const late = cut.get(machine) ?? 0;
  cut.delete(machine);
  return String(late);
}

const orders = createServer((socket) => {
  socket.on('error', () => socket.destroy());
  createInterface(socket).on('line', (line) => {
    const [order, machine = ''] = line.split(' ');
    const answer = order === 'cut' ? cutOff(machine) : Promise.resolve(admit(machine));
    void answer.then((text) => socket.write(`${text}\n`));
  });
});

files.listen(FILES_PORT, '0.0.0.0');
orders.listen(FENCE_PORT, '0.0.0.0');
