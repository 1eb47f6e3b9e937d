import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import tls from 'node:tls';
import { SeededRandom } from '../random.ts';
import { KIB } from '../units.ts';
import { afterFirstBytes, onlyProtocol, writeInPieces } from './tls-memory.ts';

/** An anonymous key exchange needs no certificate. */
const ANONYMOUS = { ciphers: 'aNULL:@SECLEVEL=0', maxVersion: 'TLSv1.2', rejectUnauthorized: false } as const;

async function serve(t: TestContext, onSecure: (socket: tls.TLSSocket) => void) {
  const firstPieces: number[] = [];
  const server = createServer((socket) =>
    afterFirstBytes(socket, () => {
      const read = socket.read.bind(socket);
      socket.read = (size) => {
        const piece: Buffer | null = read(size);
        if (piece !== null) firstPieces.push(piece.length);
        return piece;
      };
      const secureContext = tls.createSecureContext(ANONYMOUS);
      const secured = new tls.TLSSocket(socket, { isServer: true, secureContext, ALPNCallback: onlyProtocol('imap') });
      writeInPieces(secured);
      secured.on('error', () => socket.destroy()).once('secure', () => onSecure(secured));
    }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  return { place: { host: '127.0.0.1', port: (server.address() as AddressInfo).port }, firstPieces };
}

test('TLS memory: long, short and empty writes: the client gets all in order, and no write reaches 16 KiB', async (t) => {
  const random = new SeededRandom(1);
  const parts = [250 * KIB, 1, 0, 16 * KIB, 100, 40 * KIB].map((size) => random.bytes(size));
  const write = t.mock.method(Socket.prototype, '_write');
  const { place } = await serve(t, (socket) => {
    for (const part of parts) socket.write(part);
    socket.end('é');
  });
  assert.deepEqual(await buffer(tls.connect({ ...place, ...ANONYMOUS })), Buffer.concat([...parts, Buffer.from('é')]));
  const sizes = write.mock.calls.filter((call) => call.this instanceof tls.TLSSocket).map((call) => call.arguments[0]);
  assert.ok(sizes.length > 0 && sizes.every(({ length }) => length < 16 * KIB));
});

test('TLS memory: a long hello: it is fed in small pieces, and only our protocol is accepted', async (t) => {
  const { place, firstPieces } = await serve(t, (socket) => socket.end());
  const others = Array.from({ length: 10 }, (_, index) => String(index).repeat(250));
  const client = tls.connect({ ...place, ...ANONYMOUS, ALPNProtocols: [...others, 'imap'] }).resume();
  await once(client, 'secureConnect');
  assert.equal(client.alpnProtocol, 'imap');
  assert.ok(firstPieces.length > 2 && firstPieces.every((size) => size < KIB));
  await assert.rejects(buffer(tls.connect({ ...place, ...ANONYMOUS, ALPNProtocols: others })), /no application proto/);
});

test('TLS memory: a client sends no hello: only its connection ends', async (t) => {
  const { place } = await serve(t, () => assert.fail());
  // Nothing, plain text, an alert, and records of a handshake that are empty, too long, and as long as the input.
  for (const start of ['', '474554202f', '15030300020100', '1603010000', '160301ffff', '1603010bb3']) {
    const bytes = Buffer.alloc(start === '' ? 0 : 3_000);
    bytes.write(start, 'hex');
    const client = connect(place).on('error', () => client.destroy());
    await new Promise((resolve) => client.end(bytes).resume().once('close', resolve));
  }
});
