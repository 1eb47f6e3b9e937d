/**
 * The process of process-extractor.ts. It splits a message into its files, and has a thread parse each. It terminates
 * that thread at a limit of time or memory, so one bad file does not hide the others. It exits with its parent.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { withTimeout } from '../../base/async/timeout.ts';
import { type AttachmentText, packTexts } from '../../mail/search/attachment-text.ts';
import { machineClock } from '../../platform/process/machine.ts';
import type { FileRequest } from './extractor-thread.ts';
import { attachedFiles, type FileText } from './file-text.ts';
import { type DocumentLimits, extractorLimits } from './limits.ts';

/** The pieces of a message, and then the limits for reading it. */
export type ToExtractor = Uint8Array | DocumentLimits;
export type FromExtractor = 'ready' | AttachmentText;

const FAILED: FileText = { folded: '', isWhole: false };
const MICROSECONDS = 1_000;

let thread: Worker | undefined;

async function startThread(heapMib: number): Promise<Worker> {
  const file = new URL('./extractor-thread.ts', import.meta.url);
  const worker = new Worker(file, {
    resourceLimits: { maxOldGenerationSizeMb: heapMib, maxYoungGenerationSizeMb: 16 },
  });
  await once(worker, 'message');
  // PDF.js may fail after it has answered.
  worker.on('error', () => {
    if (thread === worker) thread = undefined;
  });
  return worker;
}

function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / MICROSECONDS;
}

async function readInThread(request: FileRequest, limits: DocumentLimits): Promise<FileText> {
  thread ??= await startThread(limits.heapMib);
  const worker = thread;
  // A parser that waits for nothing uses no processor, so the thread's idle time counts too.
  const spentMs = (): number => processorMs() + worker.performance.eventLoopUtilization().idle;
  const endMs = spentMs() + limits.fileMs;
  // The allocator keeps what a terminated thread has used, so one file must leave room for the next.
  const mostBytes = Math.min(limits.memoryBytes, process.memoryUsage.rss() + limits.memoryBytes / 2);
  const answer = once(worker, 'message').then(
    ([text]) => text as FileText,
    () => FAILED,
  );
  worker.postMessage(request);
  do {
    const text = await withTimeout(machineClock, extractorLimits.checkIntervalMs, answer);
    if (text !== undefined) return text;
  } while (spentMs() < endMs && process.memoryUsage.rss() < mostBytes);
  thread = undefined;
  await worker.terminate();
  return FAILED;
}

async function readMessage(message: Buffer, limits: DocumentLimits): Promise<AttachmentText> {
  const endMs = processorMs() + limits.messageMs;
  const texts: string[] = [];
  let [characters, isWhole] = [limits.characters, true];
  for (const { bytes, charset } of attachedFiles(message)) {
    if (characters <= 0 || processorMs() > endMs) return { packed: packTexts(texts), isWhole: false };
    // A view would be sent with all the memory behind it.
    const text = await readInThread(
      { file: { bytes: new Uint8Array(bytes), charset }, limits: { ...limits, characters } },
      limits,
    );
    if (text.folded !== '') texts.push(text.folded);
    characters -= text.folded.length;
    isWhole &&= text.isWhole;
  }
  return { packed: packTexts(texts), isWhole };
}

/** An orderly exit would wait for the thread. */
function exit(): void {
  process.kill(process.pid, 'SIGKILL');
}

/** Memory that the allocator keeps after a large file must not count against the next message. */
async function respond(message: Buffer, limits: DocumentLimits): Promise<void> {
  const text: FromExtractor = await readMessage(message, limits);
  process.send?.(text, () => process.memoryUsage.rss() > limits.memoryBytes / 2 && exit());
}

const pieces: Uint8Array[] = [];
process.on('message', (message: ToExtractor) => {
  if (message instanceof Uint8Array) pieces.push(message);
  else void respond(Buffer.concat(pieces.splice(0)), message);
});
process.on('disconnect', exit);
process.send?.('ready' satisfies FromExtractor);
