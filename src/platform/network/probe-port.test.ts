import assert from 'node:assert/strict';
import { createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { probePort } from './probe-port.ts';

async function askOf(answer: (socket: Socket) => void, protocol: 'smtp' | 'imap' = 'imap', limitMs = HANG_LIMIT_MS) {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy()).resume();
    answer(socket);
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const address = server.address();
  assert.ok(address !== null && typeof address === 'object');
  const port = { name: 'Mail', protocol, address: '127.0.0.1', port: address.port, isTls: false };
  const fault = await probePort(port, limitMs);
  await new Promise((done) => server.close(done));
  return { fault, port };
}

test('port: a greeting, even in pieces: it is well, and the server hears a goodbye', async () => {
  const heard: string[] = [];
  const { fault } = await askOf((socket) => {
    socket.on('data', (bytes) => {
      heard.push(bytes.toString());
      socket.end();
    });
    socket.write('* O');
    setImmediate(() => socket.write('K ready\r\n'));
  });
  assert.equal(fault, undefined);
  assert.deepEqual(heard, ['a LOGOUT\r\n']);
  assert.equal((await askOf((socket) => socket.end('220 ready\r\n'), 'smtp')).fault, undefined);
});

test('port: silence, a refusal, a hang-up, nobody there: said with the place', async () => {
  const faults = await Promise.all([
    askOf(() => undefined, 'imap', 200),
    askOf((socket) => socket.end('421 4.3.2 too many\r\n'), 'smtp'),
    askOf((socket) => socket.end()),
  ]);
  for (const [index, expected] of [
    /no greeting within 200 ms$/,
    /it says "421 4\.3\.2 too many"$/,
    /closes the conn/,
  ].entries()) {
    assert.match(String(faults[index]?.fault), expected);
    assert.match(String(faults[index]?.fault), /^Mail at 127\.0\.0\.1:\d+: /);
  }
  const { port } = await askOf((socket) => socket.end());
  assert.match(String(await probePort(port, HANG_LIMIT_MS)), /ECONNREFUSED/);
});
