/** The thread of extractor-process.ts, in which the files are parsed. It can be terminated at any point. */
import { parentPort } from 'node:worker_threads';
import { present } from '../../base/assert.ts';
import { type AttachedFile, fileText } from './file-text.ts';
import type { FileLimits } from './found-text.ts';

export interface FileRequest {
  readonly file: AttachedFile;
  readonly limits: FileLimits;
}

const port = present(parentPort, 'This file runs as a thread');
port.on(
  'message',
  ({ file, limits }: FileRequest) => void fileText(file, limits).then((text) => port.postMessage(text)),
);
port.postMessage('ready');
