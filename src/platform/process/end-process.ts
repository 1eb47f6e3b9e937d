/**
 * The end of a process of a host, which must not depend on its disks. `process.exit` waits until the threads that read
 * and write files have come back, and one that asks a share whose server is dead does not. The process would stay, with
 * its ports and its locks, and the next one could not begin. So a helper is told beforehand: it hears that this process
 * is gone by the end of the pipe between them, and when that does not come in time it kills. The number cannot have
 * gone to another process meanwhile: the pipe is open as long as this one lives.
 */
import { spawn } from 'node:child_process';

const EXIT_LIMIT_SECONDS = 1;
/** What `timeout` (GNU coreutils) returns when the time was up. Where there is none, nobody is killed. */
const TIME_IS_UP = 124;

/** As process.exit, and sure. */
export function endProcess(code: number): never {
  const script = `timeout ${EXIT_LIMIT_SECONDS} cat; [ $? = ${TIME_IS_UP} ] && kill -9 ${process.pid}`;
  const helper = spawn('/bin/sh', ['-c', script], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  helper.on('error', () => undefined); // the exit is tried all the same
  process.exit(code);
}
