import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import tls from 'node:tls';
import { collectGarbage } from '../../base/testing/collect-garbage.ts';
import { startFrontWorld } from '../imap/testing/front-world.ts';

const SESSIONS = 24;

/** Uses up the current slab of Node's shared buffer pool, and returns the next. */
function nextSlab(): WeakRef<ArrayBufferLike> {
  const current = Buffer.allocUnsafe(1).buffer;
  for (;;) {
    const { buffer } = Buffer.allocUnsafe(1_024);
    if (buffer !== current) return new WeakRef(buffer);
  }
}

async function exchange(socket: Socket, command: string, end: RegExp): Promise<void> {
  socket.write(command);
  for (let heard = ''; !end.test(heard);) heard += String((await once(socket, 'data'))[0]);
}

test('idle memory: IMAP sessions over TLS: neither the front end nor the copy pins a slab for each', async (t) => {
  const { port } = await startFrontWorld(t);
  const slabs: WeakRef<ArrayBufferLike>[] = [];
  for (let count = 0; count < SESSIONS; count++) {
    slabs.push(nextSlab());
    const plain = connect(port, '127.0.0.1');
    await exchange(plain, 'a STARTTLS\r\n', /^a OK/m);
    const socket = tls.connect({ socket: plain, rejectUnauthorized: false }).on('error', () => plain.destroy());
    t.after(() => socket.destroy());
    await exchange(socket, 'b LOGIN anna secret\r\nc SELECT INBOX\r\nd IDLE\r\n', /^\+ /m);
  }
  await nextTurn();
  collectGarbage();
  assert.ok(slabs.filter((slab) => slab.deref() !== undefined).length < SESSIONS / 2);
});
