/** The hosts run with a low limit on open files, as under another supervisor than the packaged unit. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { Demo, HUB } from '../support/demo.ts';
import { HOLDFAST } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const LIMIT = 512;

test('few descriptors: more clients come than fit: each gets a response, the console answers, and the checks fail', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-limit-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const program = join(folder, 'holdfast');
  writeFileSync(program, `#!/bin/sh\nulimit -n ${LIMIT}\nexec '${HOLDFAST}' "$@"\n`, { mode: 0o755 });
  const demo = await Demo.start({ program, takeover: 'long', users: 1, accessProcesses: 1 });
  t.after(() => demo.stop());
  const { address: host, ports } = demo.description;
  const errorOf = async (check: string) =>
    String(
      (await demo.cmdlet('Test-ReplicationHealth')).find((row) => row['Server'] === HUB && row['Check'] === check)?.[
        'Error'
      ],
    );
  assert.match(await errorOf('OpenFiles'), /^the limit on open files is 512, .*LimitNOFILE/);

  const greetingOf = async (socket: Socket): Promise<string> => {
    t.after(() => socket.destroy());
    return String(await Promise.race([once(socket, 'data'), once(socket, 'end')]));
  };
  const protocols = [
    { port: ports.imap, tlsPort: ports.imaps, welcome: /^\* OK/, refusal: /^\* BYE Too many connections/ },
    {
      port: ports.submission,
      tlsPort: ports.submissions,
      welcome: /^220 /,
      refusal: /^421 4\.3\.2 Too many connections/,
    },
  ];
  for (const { port, tlsPort, welcome, refusal } of protocols) {
    // The clients come from many addresses, and never close, so that no other limit applies and none makes room.
    const open = (number: number) =>
      connect({ host, port, localAddress: `127.0.1.${1 + (number % 100)}`, allowHalfOpen: true });
    const sockets: Socket[] = [];
    const greet = () => greetingOf(sockets[sockets.push(open(sockets.length)) - 1]!);
    while (welcome.test(await greet())) assert(sockets.length <= LIMIT / 2);
    assert(sockets.length > LIMIT / 4);
    assert.match(await greetingOf(connectTls({ host, port: tlsPort, rejectUnauthorized: false })), refusal);
    while (sockets.length < LIMIT + 100) assert.match(await greet(), refusal);

    assert.equal((await fetch(`http://${host}:${ports.api}/`)).status, 200);
    for (const socket of sockets) socket.destroy();
    await waitFor('clients are served again', async () => welcome.test(await greet()) || undefined);
  }
  assert.match(await errorOf('ClientAccess'), /clients were refused, because the limit on open files admits only 256/);
});
