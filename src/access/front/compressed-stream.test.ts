import assert from 'node:assert/strict';
import { once } from 'node:events';
import net from 'node:net';
import { type TestContext, test } from 'node:test';
import { constants, createInflateRaw, deflateRawSync } from 'node:zlib';
import { SeededRandom } from '../../base/random.ts';
import { realClock } from '../../base/testing/real-clock.ts';
import { ReadScheduler } from '../../base/wire/read-scheduler.ts';
import { compressionLimits } from '../limits.ts';
import { CompressedStream } from './compressed-stream.ts';

async function connected(context: TestContext): Promise<{ client: net.Socket; stream: CompressedStream }> {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1');
  const [socket] = (await once(server, 'connection')) as [net.Socket];
  context.after(() => {
    server.close();
    for (const each of [client, socket]) each.destroy();
  });
  return { client, stream: new CompressedStream(socket, new ReadScheduler(realClock)) };
}

const flushed = (bytes: Buffer): Buffer => deflateRawSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH });

test('compressed stream: writes of any length, then the end: one stream with all of them, in which repeats are short', async (context) => {
  const { client, stream } = await connected(context);
  const random = new SeededRandom(4978);
  const line = Buffer.from(random.bytes(100).toString('hex'));
  const writes = [1, 1_900, 3, 2_048, 70_000, 0, 200_000].map((length) => random.bytes(length));
  const heard = client.pipe(createInflateRaw({ finishFlush: constants.Z_SYNC_FLUSH })).toArray();
  for (const bytes of [...writes, ...Array<Buffer>(100).fill(line)])
    await new Promise((done) => stream.write(bytes, done));
  stream.end('last');
  const all = Buffer.concat([...writes, ...Array<Buffer>(100).fill(line), Buffer.from('last')]);
  assert.ok(Buffer.concat(await heard).equals(all));
  assert.ok(client.bytesRead < Buffer.concat(writes).length + 20 * line.length);
});

test('compressed stream: 64 KB that swell to 64 MB: no more is inflated than is read', async (context) => {
  const { client, stream } = await connected(context);
  const megabyte = flushed(Buffer.alloc(1_000_000, 'x'));
  client.write(Buffer.concat(Array<Buffer>(64).fill(megabyte)));
  await once(stream, 'readable');
  const before = process.memoryUsage().arrayBuffers;
  // An inflater that was not held back would have made a chunk for each of these.
  const other = createInflateRaw({ finishFlush: constants.Z_SYNC_FLUSH, chunkSize: 64 }).resume();
  await once(other.end(flushed(Buffer.alloc(64 * 1_000))), 'end');
  assert.ok(process.memoryUsage().arrayBuffers - before < 1_000_000);
  assert.ok(stream.readableLength <= 2 * compressionLimits.inflatedChunkBytes);
  let readBytes = 0;
  for await (const bytes of stream) {
    readBytes += (bytes as Buffer).length;
    if (readBytes === 64_000_000) break;
  }
  assert.equal(readBytes, 64_000_000);
});

test('compressed stream: bytes that are no DEFLATE: an error, and the connection ends', async (context) => {
  const { client, stream } = await connected(context);
  client.resume().write(Buffer.alloc(20, 0xff));
  await Promise.all([once(stream.resume(), 'error'), once(client, 'end')]);
});
