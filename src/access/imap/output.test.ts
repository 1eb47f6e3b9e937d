import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferPool } from '../../base/buffer-pool.ts';
import { SeededRandom } from '../../base/random.ts';
import { Output } from './output.ts';
import { makeWorld } from './testing/imap-world.ts';

test('output: long answers are taken late, in any order: each is whole until then, and its memory is used again', async () => {
  const { store } = await makeWorld();
  const random = new SeededRandom(5);
  const underWay: { readonly parts: readonly Buffer[]; readonly said: Buffer; readonly taken: () => void }[] = [];
  const memory = new Set<ArrayBufferLike>();
  const out = new Output({
    account: store,
    memory: new BufferPool(100_000, 4),
    highWaterBytes: 50_000,
    isClosed: () => false,
    send: (parts, taken) => {
      underWay.push({ parts, said: Buffer.concat(parts), taken });
      for (const { buffer } of parts) memory.add(buffer);
      return Promise.resolve();
    },
  });
  let expected = '';
  const said: Buffer[] = [];
  for (let response = 0; response < 200; response++) {
    for (let line = 0; !out.isLarge; line++) {
      const body = String(line % 10).repeat(random.below(20_000));
      out.text(`* ${line} {${body.length}}\r\n`);
      out.buffer.bytes(Buffer.from(body));
      expected += `* ${line} {${body.length}}\r\n${body}`;
    }
    await out.flush();
    said.push(underWay.at(-1)?.said ?? assert.fail());
    while (underWay.length > 3) {
      const [one] = underWay.splice(random.below(underWay.length), 1);
      assert.ok(one !== undefined && Buffer.concat(one.parts).equals(one.said));
      one.taken();
    }
  }
  assert.ok(Buffer.concat(said).equals(Buffer.from(expected)));
  assert.ok(memory.size <= 5, `${memory.size} blocks`);
});
