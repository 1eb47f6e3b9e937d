/**
 * The log of a host's processes: JSON lines on standard output. A full or hung disk or a stalled reader must neither
 * stop nor block a process, since a hub can still respond 452 and a copy can still be read. Lines are then buffered, up
 * to a bound.
 */
import { fstatSync } from 'node:fs';
import { type DestinationStream, pino } from 'pino';
import type { Logger } from '../../base/logger.ts';
import { MIB } from '../../base/units.ts';
import { LogFile } from './log-file.ts';
import { machineClock } from './machine.ts';
import { SourceLines } from './source-lines.ts';

/** Beyond this much that could not be written, lines are dropped and counted. */
const MAX_UNWRITTEN_BYTES = MIB;
/** Until what waits is tried again, when no line comes in between. */
const RETRY_MS = 1_000;

/** This process's log, unless that is a pipe. */
let file: LogFile | undefined;

export function pinoLogger(fields: object): Logger {
  const output = fstatSync(1);
  if (!output.isFIFO() && !output.isSocket()) {
    file ??= openLogFile();
    return loggerTo(file, fields);
  }
  neverWaitForReader();
  // A full pipe counts as a failure, like a full disk. The default is to sleep until it is read.
  const retryEAGAIN = (): boolean => false;
  return loggerTo(pino.destination({ dest: 1, sync: true, maxLength: MAX_UNWRITTEN_BYTES, retryEAGAIN }), fields);
}

function openLogFile(): LogFile {
  const opened = new LogFile(1, MAX_UNWRITTEN_BYTES, machineClock);
  process.once('exit', () => opened.flush());
  return opened;
}

/** For how long a line of this process has been waiting for the disk of the log. */
export function logWaitedMs(): number {
  return file?.waitedMs ?? 0;
}

/**
 * A write to a pipe that is full returns at once. All processes of a host have one pipe and share that setting of it,
 * and Node resets it whenever it starts one, so call this again after starting a process.
 */
export function neverWaitForReader(): void {
  const { _handle: handle } = process.stdout as { readonly _handle?: { setBlocking?(isBlocking: boolean): unknown } };
  if (!process.stdout.isTTY) handle?.setBlocking?.(false);
}

/** What `pino.destination` gives: what it cannot write it keeps, and tries again with the next line. */
export interface LogDestination extends DestinationStream {
  on(event: 'error' | 'drop' | 'drain', listener: () => void): unknown;
}

export function loggerTo(destination: LogDestination, fields: object): Logger {
  const sources = new SourceLines();
  const traced = (value: unknown): unknown => (typeof value === 'string' ? sources.in(value) : value);
  const base = { pid: process.pid, ...fields };
  const serializers = { reason: traced, stack: traced };
  const logger = pino({ base, serializers, timestamp: pino.stdTimeFunctions.isoTime }, destination);
  let droppedLines = 0;
  let isRetryPlanned = false;
  // There is no other place to tell it in.
  destination.on('error', () => {
    if (isRetryPlanned) return;
    isRetryPlanned = true;
    setTimeout(() => {
      isRetryPlanned = false;
      destination.write('');
    }, RETRY_MS).unref();
  });
  destination.on('drop', () => {
    droppedLines += 1;
    // A line that is dropped does not make the stream try again what waits, and then none ever would. Its own flushSync
    // tries until there is room, and the process stands still.
    destination.write('');
  });
  destination.on('drain', () => {
    if (droppedLines === 0) return;
    const lines = droppedLines;
    droppedLines = 0;
    logger.warn({ droppedLines: lines }, 'lines are missing here: the log could not be written');
  });
  return logger;
}
