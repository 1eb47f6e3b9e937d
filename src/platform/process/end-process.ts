/**
 * Exits a process with its exit code, whatever its other threads do. `process.exit` waits for them, and two kinds never
 * finish: a file operation on a dead share, and a V8 compiler thread that waits for the exiting thread to collect
 * garbage (https://github.com/nodejs/node/issues/54918). The process would keep its ports and locks, and block its
 * successor. So it replaces itself with a shell that exits, and the kernel ends the threads.
 */
import { spawn } from 'node:child_process';
import { flushCompileCache } from 'node:module';

const SHELL = '/bin/sh';
/** An exit that is blocked is killed after a second. One that only waits for a processor gets this long. */
const BUSY_EXIT_LIMIT_SECONDS = 30;
/** The exit code of `timeout` (GNU coreutils) when the time is up. Without that program, no process is killed. */
const TIME_IS_UP = 124;

export function endProcess(code: number): never {
  // A failed `execve` can abort the process, so it is tried only with a shell that has just started.
  if (startKiller() && process.execve !== undefined && !isProfiled()) {
    process.emit('exit', code);
    flushCompileCache();
    process.execve(SHELL, ['sh', '-c', `exit ${code}`], {});
  }
  process.exit(code);
}

/** Node writes these profiles only in its own exit. */
function isProfiled(): boolean {
  return /--(?:cpu|heap)-prof/.test([...process.execArgv, process.env['NODE_OPTIONS']].join(' '));
}

/**
 * The last writes of an exit can block on a disk too. So a helper process waits for the pipe between them to close, and
 * otherwise kills this one. The PID cannot have been reused: the pipe is open only while this process lives.
 */
function startKiller(): boolean {
  const script = `
    for second in $(seq ${BUSY_EXIT_LIMIT_SECONDS}); do
      timeout 1 cat
      [ $? = ${TIME_IS_UP} ] || exit
      grep -qs '^State:.R' /proc/${process.pid}/task/*/status || break
    done
    [ -n "$second" ] && kill -9 ${process.pid}`;
  const helper = spawn(SHELL, ['-c', script], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  helper.on('error', () => undefined); // exit anyway, without the helper
  return helper.pid !== undefined;
}
