/** COMPRESS through a real front end, and with it the state at rest as it passes the wire. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib';
import { ImapFlow } from 'imapflow';
import { SeededRandom } from '../../../base/random.ts';
import { CompressedStream } from '../../front/compressed-stream.ts';
import { connectionLimits } from '../../limits.ts';
import { RawImapClient } from '../../testing/raw-imap-client.ts';
import { startFrontWorld } from '../testing/front-world.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

const SYNC = { finishFlush: constants.Z_SYNC_FLUSH };

test('COMPRESS: a connection that the front end cannot compress: is neither announced nor done', async () => {
  const client = new Client(await makeWorld());
  const heard = await client.say('a CAPABILITY', 'b COMPRESS DEFLATE');
  assert.doesNotMatch(heard, /COMPRESS=/);
  assert.match(heard, /^b BAD /m);
});

test('COMPRESS: a takeover: the streams go on, and so does all that was enabled and watched', async (context) => {
  const world = await startFrontWorld(context);
  const client = await RawImapClient.plain(world.port);
  context.after(() => client.close());
  assert.match(client.heard, /^\* OK \[CAPABILITY .* IMAP4rev2 /);
  assert.match(await client.ask('a1', 'LOGIN jo secret'), / COMPRESS=DEFLATE[ \]]/);
  await client.ask('a2', 'ENABLE IMAP4rev2');
  await client.ask('a3', 'NOTIFY SET (MAILBOXES Sent (MessageNew MessageExpunge))');
  assert.match(await client.ask('a5', 'COMPRESS DEFLATE\r\na4 NOOP'), /^a5 BAD /);
  await client.until(() => client.heard.includes('a4 OK'));
  assert.equal(await client.ask('a6', 'COMPRESS DEFLATE'), 'a6 OK DEFLATE active\r\n');
  const from = client.heard.length;
  const heard = (): string => inflateRawSync(Buffer.from(client.heard.slice(from), 'latin1'), SYNC).toString();
  const hear = async (text: string, said?: string): Promise<void> => {
    if (said !== undefined) await client.send(deflateRawSync(`${said}\r\n`, SYNC));
    await client.until(() => heard().includes(text));
    assert.ok(heard().includes(text), heard());
  };
  await hear('b OK', 'b CREATE "Ü"');
  world.takeover();
  await new Client(world).say(`a APPEND Sent ${literal('x')}`);
  await hear('* STATUS Sent (MESSAGES 1 ');
  await hear('* LIST () "/" "Ü"\r\n', 'c SELECT "Ü"');
  await hear('d NO [COMPRESSIONACTIVE]', 'd COMPRESS DEFLATE');
  await hear('e OK LOGOUT', 'e LOGOUT');
  await client.untilEnd();
});

test('COMPRESS: a session answers faster than is compressed: it is made to wait', async (context) => {
  const world = await startFrontWorld(context);
  const noise = new SeededRandom(2)
    .bytes(500_000)
    .toString('latin1')
    .replace(/[\0\r\n]/g, 'x');
  await new Client(world).say(
    `a APPEND INBOX ${literal(`\r\n${noise}`)}`,
    'b SELECT INBOX',
    ...Array<string>(4).fill('c COPY 1:* INBOX'),
  );
  let mostBytes = 0;
  const write = Reflect.get(Duplex.prototype, 'write') as () => boolean;
  context.mock.method(CompressedStream.prototype, 'write', function watched(this: Duplex, ...what: unknown[]) {
    mostBytes = Math.max(mostBytes, this.writableLength);
    return Reflect.apply(write, this, what) as boolean;
  });
  const client = await RawImapClient.plain(world.port);
  for (const line of ['LOGIN jo secret', 'EXAMINE INBOX', 'COMPRESS DEFLATE']) await client.ask('a1', line);
  await client.send(deflateRawSync('b FETCH 1:* BODY[]\r\nc LOGOUT\r\n', SYNC));
  await client.untilEnd();
  assert.ok(client.heardBytes > 15 * noise.length);
  assert.ok(mostBytes > 0 && mostBytes < 2 * connectionLimits.highWaterBytes, `${mostBytes} bytes waited`);
});

test('COMPRESS: imapflow, which takes IMAP4rev2 and BINARY too: a large binary message goes up and down, and a takeover comes between', async (context) => {
  const world = await startFrontWorld(context);
  const auth = { user: 'jo', pass: 'secret' };
  const client = new ImapFlow({
    host: '127.0.0.1',
    port: world.port,
    secure: false,
    doSTARTTLS: false,
    auth,
    logger: false,
  });
  await client.connect();
  context.after(() => client.close());
  assert.ok(client.enabled.has('IMAP4REV2') && client.enabled.has('UTF8=ACCEPT'));
  const picture = Buffer.concat([new SeededRandom(1).bytes(1_000_000), Buffer.alloc(2_000_000)]);
  const header = Buffer.from('Content-Type: image/png\r\nContent-Transfer-Encoding: binary\r\n\r\n');
  await client.mailboxCreate('Q&A/Größe');
  await client.append('Q&A/Größe', Buffer.concat([header, picture]));
  await client.mailboxOpen('Q&A/Größe');
  world.takeover();
  const message = await client.fetchOne('1', { bodyParts: ['1'], bodyStructure: true }, { binary: true });
  assert.ok(message && message.bodyStructure?.encoding === 'base64' && message.bodyParts?.get('1')?.equals(picture));
  assert.deepEqual(await client.search({ seen: false }, { uid: true }), [1]);
  const { bytesWritten, bytesRead } = Reflect.get(client, 'socket') as Socket;
  assert.ok(Math.max(bytesWritten, bytesRead) < picture.length / 2);
  assert.ok(world.store.folderByName(world.mailboxId, 'Q&A/Größe'));
  await Promise.all([once(client, 'close'), client.logout()]);
});
