/** A thief's open connections, on real processes: at every host, and after the storage group has moved. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { Demo } from '../support/demo.ts';
import { LineSocket } from '../support/line-socket.ts';
import { waitFor } from '../support/wait.ts';

const HOSTS = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];

/** The first line that matches, or undefined when the server has closed the connection before. */
async function lineOf(socket: LineSocket, wanted: RegExp): Promise<string | undefined> {
  try {
    for (;;) {
      const line = await socket.readLine();
      if (wanted.test(line)) return line;
    }
  } catch (error) {
    assert.doesNotMatch(String(error), /no answer in time/);
    return undefined;
  }
}

function ask(socket: LineSocket, command: string, answer: RegExp): Promise<string | undefined> {
  socket.write(`${command}\r\n`);
  return lineOf(socket, answer);
}

/** An IMAP connection that idles, and one for submission. */
async function logIn(demo: Demo, host: string, user: string): Promise<readonly [LineSocket, LineSocket]> {
  const { ports } = demo.description;
  const imap = await waitFor(`${host} listens`, () => LineSocket.open(host, ports.imap, HANG_LIMIT_MS));
  await imap.readLine();
  for (const command of [`LOGIN ${user} demo`, 'SELECT INBOX'])
    assert.match(String(await ask(imap, `a ${command}`, /^a /)), /^a OK/);
  assert.ok(await ask(imap, 'a IDLE', /^\+/));
  const smtp = await waitFor(`${host} listens`, () => LineSocket.open(host, ports.submission, HANG_LIMIT_MS));
  await smtp.readLine();
  await ask(smtp, 'EHLO pc', /^250 /);
  assert.match(String(await ask(smtp, `AUTH PLAIN ${btoa(`\0${user}\0demo`)}`, /^\d{3} /)), /^235 /);
  return [imap, smtp];
}

test('stolen account: a new password, a lock or a removal: its connections end at every host, and no others', async (t) => {
  const demo = await Demo.start({ users: 4, takeover: 'long', frontEnds: 'all' });
  t.after(() => demo.stop());
  const active = await demo.waitUntilHealthy();
  const [bystander = [], ...thieves] = await Promise.all(
    [1, 2, 3, 4].map((n) => Promise.all(HOSTS.map((host) => logIn(demo, host, `user${n}@example.test`)))),
  );
  t.after(() => {
    for (const socket of [bystander, ...thieves].flat(2)) socket.destroy();
  });
  const target = active === 'mbx01-node1' ? 'mbx01-node2' : 'mbx01-node1';
  await demo.cmdlet('Move-ClusteredMailboxServer', { Identity: 'mbx01', TargetMachine: target, MoveComment: 'test' });

  await demo.cmdlet('Set-Mailbox', { Identity: 'user2@example.test', Password: 'another one' });
  await demo.cmdlet('Set-Mailbox', { Identity: 'user3@example.test', AccountDisabled: true });
  await demo.cmdlet('Remove-Mailbox', { Identity: 'user4@example.test' });
  for (const [imap, smtp] of thieves.flat()) {
    assert.match(String(await lineOf(smtp, /^\d{3} /)), /^421 4\.7\.0 /);
    for (const socket of [imap, smtp]) assert.equal(await lineOf(socket, /^a OK/), undefined);
  }
  for (const [imap, smtp] of bystander) {
    assert.match(String(await ask(imap, 'DONE', /^a /)), /^a OK/);
    assert.match(String(await ask(smtp, 'NOOP', /^\d{3} /)), /^250 /);
  }
});
