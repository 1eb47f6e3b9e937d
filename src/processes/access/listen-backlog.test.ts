import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import getTlsOptions from 'smtp-server/lib/tls-options.js';
import { startFront } from '../../access/front/front.ts';
import { imapProtocol } from '../../access/imap/imap-greeting.ts';
import { silentLogger } from '../../base/logger.ts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { stallProofClock } from '../../base/testing/stall-proof-clock.ts';
import { Admission } from '../../base/wire/admission.ts';
import { FurtherListeners } from '../../platform/network/extra-listeners.ts';
import { defaultImapSettings } from '../../settings/imap-settings.ts';

/** More than Node's default backlog of 511. */
const CLIENTS = 700;
const skip = Number(readFileSync('/proc/sys/net/core/somaxconn', 'utf8')) < CLIENTS && 'net.core.somaxconn is too low';

/** Blocks this process, so that it accepts nothing, while another one connects. Returns how many could. */
function connectWhileBusy(address: string, port: number): number {
  const script = `
    let connected = 0;
    const end = () => process.stdout.write(String(connected), () => process.exit());
    setTimeout(end, ${HANG_LIMIT_MS / 2});
    for (let count = 0; count < ${CLIENTS}; count++)
      net.connect(${port}, '${address}', () => ++connected === ${CLIENTS} && end());`;
  return Number(execFileSync(process.execPath, ['--eval', script], { encoding: 'utf8' }));
}

test('front end: a crowd connects while it is busy: the kernel queues every connection', { skip }, async (t) => {
  const { cert, key } = getTlsOptions();
  const front = await startFront({
    protocol: imapProtocol,
    listeners: [{ address: '127.0.0.1', port: 0, implicitTls: false }],
    certificate: { certificate: cert as string, key: key as string },
    allowPlaintextLogin: true,
    verify: async () => ({ outcome: 'wrong' }),
    finders: [],
    network: new MemoryNetwork().host('access'),
    admission: new Admission(stallProofClock),
    clock: stallProofClock,
    logger: silentLogger,
    limits: () => defaultImapSettings,
  });
  t.after(() => front.close());
  const [port = 0] = front.ports;
  const floating = new FurtherListeners({ ports: [{ port, server: () => front.servers[0] }], logger: silentLogger });
  t.after(() => floating.close());
  floating.listenAt(['127.0.0.10']);
  // Node binds in the next tick.
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual([connectWhileBusy('127.0.0.1', port), connectWhileBusy('127.0.0.10', port)], [CLIENTS, CLIENTS]);
});
