import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect as tlsConnect } from 'node:tls';
import * as fc from 'fast-check';
import { HANG_LIMIT_MS } from '../../../base/testing/hang-limit.ts';
import { createHelloReader, serverNameIn } from './client-hello.ts';

async function reader(t: TestContext, limitMs = HANG_LIMIT_MS) {
  const [hello, fault] = [Promise.withResolvers<{ socket: Socket; bytes: Buffer }>(), Promise.withResolvers<string>()];
  const server = createHelloReader({
    limitMs: () => limitMs,
    onHello: (socket, bytes) => hello.resolve({ socket, bytes }),
    onFault: (_address, reason) => fault.resolve(reason),
  });
  server.on('connection', (socket) => t.after(() => socket.destroy()));
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const place = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  return { place, hello: hello.promise, fault: fault.promise };
}

async function helloFor(t: TestContext, servername: string): Promise<Buffer> {
  const { place, hello } = await reader(t);
  const client = tlsConnect({ ...place, servername });
  const { bytes } = await hello;
  client.destroy();
  return bytes;
}

test('first message of TLS: of a real client: the name that it asks for, or none', async (t) => {
  assert.equal(serverNameIn(await helloFor(t, 'first.example')), 'first.example');
  assert.equal(serverNameIn(await helloFor(t, '')), undefined);
});

test('first message of TLS: cut anywhere, or with other bytes in it: never an error', async (t) => {
  const hello = await helloFor(t, 'first.example');
  for (let length = 0; length < hello.length; length++)
    assert.ok([undefined, 'first.example'].includes(serverNameIn(hello.subarray(0, length))));
  const changes = fc.array(fc.tuple(fc.nat(300), fc.nat(255)), { maxLength: 8 });
  await fc.assert(
    fc.property(changes, (all) => {
      const changed = Buffer.from(hello);
      for (const [at, byte] of all) changed[at] = byte;
      serverNameIn(changed);
    }),
  );
});

test('first message of TLS: comes in pieces: is passed on whole, and what follows is left unread', async (t) => {
  const whole = await helloFor(t, 'first.example');
  const { place, hello } = await reader(t);
  const client = connect({ ...place, noDelay: true });
  t.after(() => client.destroy());
  const write = async (bytes: Uint8Array): Promise<void> => {
    await new Promise((resolve) => client.write(bytes, resolve));
    for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
  };
  for (const piece of [whole.subarray(0, 2), whole.subarray(2, 70), whole.subarray(70)]) await write(piece);
  const { socket, bytes } = await hello;
  assert.deepEqual(bytes, whole);
  await write(Buffer.from('for the next process'));
  assert.equal(socket.bytesRead, whole.length);
});

test('first message of TLS: another protocol is passed on at once, and a silent caller is dropped', async (t) => {
  const other = await reader(t);
  const talking = connect(other.place).end('GET / HTTP/1.1\r\n');
  assert.equal(serverNameIn((await other.hello).bytes), undefined);
  talking.destroy();
  const hurried = await reader(t, 1);
  await once(connect(hurried.place).resume(), 'close');
  assert.equal(await hurried.fault, 'no handshake within 1 ms');
});
