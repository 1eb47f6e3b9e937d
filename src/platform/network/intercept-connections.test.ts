import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import getTlsOptions from 'smtp-server/lib/tls-options.js';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { Admission, admissionLimits } from '../../base/wire/admission.ts';
import { admitInOrder } from './intercept-connections.ts';

/** An HTTPS server whose connections wait, because a copy is crowded. */
async function startCrowded(t: TestContext) {
  const clock = new ManualClock();
  const admission = new Admission(clock);
  for (let mailbox = 0; mailbox <= admissionLimits.sessionsAtOnce; mailbox++) void admission.session('mbx01', mailbox);
  const { cert, key } = getTlsOptions();
  const server = createServer({ cert, key } as object, (_, response) => response.end('served'));
  const begun: Socket[] = [];
  server.on('connection', (socket: Socket) => begun.push(socket));
  admitInOrder(server, admission);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const accepted = async () => ((await once(server, 'connection')) as [Socket])[0];
  const place = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  return { server, place, begun, accepted, letIn: () => clock.advance(admissionLimits.connectionPauseMs) };
}

test('admitted connections: the TLS hello arrives during the wait: the client is served in its turn', async (t) => {
  const { place, begun, accepted, letIn } = await startCrowded(t);
  const response = once(get({ ...place, rejectUnauthorized: false, agent: false }), 'response');
  const socket = await accepted();
  while (socket.bytesRead === 0) await nextTurn();
  assert.equal(begun.length, 0);
  await letIn();
  assert.equal(await text((await response)[0]), 'served');
});

test('admitted connections: the client or the server goes during the wait: nothing begins', async (t) => {
  const { server, place, begun, accepted, letIn } = await startCrowded(t);
  const leaving = connect(place);
  const [left] = await Promise.all([accepted(), once(leaving, 'connect')]);
  leaving.resetAndDestroy();
  await new Promise((resolve) => left.once('close', resolve));
  await letIn();
  const staying = text(connect(place));
  await accepted();
  server.close();
  await letIn();
  assert.deepEqual([await staying, begun], ['', []]);
});
