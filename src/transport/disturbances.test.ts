/**
 * What bench/disturbances/ does to a hub, at a small size, with work counted in place of time: scanned bytes and
 * commands. A turn is one of Node's event loop.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SMTPConnection } from 'smtp-server/lib/smtp-connection.js';
import { countInTurns } from '../base/testing/count-in-turns.ts';
import { READ_BYTES_A_TURN } from '../base/wire/read-scheduler.ts';
import { ContentScanner } from '../mail/message/content.ts';
import type { RawSmtpClient } from './testing/raw-smtp-client.ts';
import { ReceptionStory } from './testing/reception-story.ts';

/** Of Node's: what one read of a socket brings. */
const CHUNK_BYTES = 64 * 1024;
const LINE = `${'x'.repeat(998)}\r\n`;
const ENVELOPE = ['MAIL FROM:<a@outside.test>', 'RCPT TO:<anna@example.com>', 'DATA'];

async function clientsAfter(t: TestContext, count: number, commands: readonly string[]): Promise<RawSmtpClient[]> {
  const story = await new ReceptionStory('smtp').start();
  t.after(() => story.stop());
  const open = async (): Promise<RawSmtpClient> => {
    const client = await story.client();
    for (const command of ['EHLO outside.test', ...commands]) await client.ask(command);
    return client;
  };
  return Promise.all(Array.from({ length: count }, open));
}

for (const [what, senders, content] of [
  ['a large mail', 1, `\r\n${LINE.repeat(8_000)}`],
  ['16 large mails at once', 16, `\r\n${LINE.repeat(1_500)}`],
  ['a mail whose lines are dots', 1, `\r\n${'..\r\n'.repeat(500_000)}`],
  ['a mail with 50,000 header fields', 1, `X: ${LINE.slice(-60)}`.repeat(50_000)],
] as const) {
  test(`disturbances of a hub: ${what}: no turn looks through more than its share, and a chunk of each sender`, async (t) => {
    const clients = await clientsAfter(t, senders, ENVELOPE);
    const { work, most } = countInTurns(t);
    const add = Reflect.get(ContentScanner.prototype, 'add');
    t.mock.method(ContentScanner.prototype, 'add', function (this: ContentScanner, chunk: Buffer) {
      work(chunk.length);
      add.call(this, chunk);
    });
    const replies = await Promise.all(clients.map((client) => client.ask(`Subject: large\r\n${content}.`)));
    for (const reply of replies) assert.match(reply, /^250/);
    assert.ok(most() > 0 && most() <= 2 * READ_BYTES_A_TURN + senders * CHUNK_BYTES, `${most()} bytes`);
  });
}

test('disturbances of a hub: 20 strangers say a thousand commands each, at once: they share a turn', async (t) => {
  const clients = await clientsAfter(t, 20, []);
  const { work, most } = countInTurns(t);
  t.mock.method(
    SMTPConnection.prototype,
    'handler_NOOP',
    function (this: SMTPConnection, _line: Buffer, done: () => void) {
      work(1);
      this.send(250, 'OK');
      done();
    },
  );
  const flood = async (client: RawSmtpClient): Promise<void> => {
    await client.send(`${'NOOP\r\n'.repeat(1_000)}QUIT\r\n`);
    await client.untilEnd();
    assert.equal(client.heard.match(/^250 .*OK/gm)?.length, 1_000);
  };
  await Promise.all(clients.map(flood));
  assert.ok(most() > 0 && most() <= 300, `${most()} commands`);
});
