/** The worker thread of thread-sealer.ts. It handles one request at a time. */
import { parentPort } from 'node:worker_threads';
import { present } from '../../base/assert.ts';
import { discard } from '../../base/discard.ts';
import { keyedHash, seal } from '../../replication/archive/sealing.ts';
import type { SealingRequest } from './thread-sealer.ts';

const port = present(parentPort, 'This runs in a thread');
port.on('message', (order: SealingRequest) => {
  const result = order.what === 'seal' ? seal(...order.args) : keyedHash(...order.args);
  port.postMessage(result);
  for (const bytes of [result, ...order.args]) if (typeof bytes !== 'string') discard(bytes);
});
