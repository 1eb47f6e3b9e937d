import assert from 'node:assert/strict';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { piecesOf } from '../../base/pieces.ts';
import { RspamdFilter } from './rspamd-filter.ts';

const MESSAGE = {
  bytes: Buffer.from('Subject: buy\r\n\r\nnow\r\n'),
  sender: 'dörte@outside.test',
  clientAddress: '192.0.2.1',
  clientName: 'mx.outside.test',
  isSubmitted: false,
};

test('rspamd: what it says of a message: junk, clean, refused, later; without a sensible answer nothing', async (t) => {
  let reply = '';
  const asked: { url: string | undefined; headers: IncomingHttpHeaders; body: string }[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      asked.push({ url: request.url, headers: request.headers, body: Buffer.concat(chunks).toString() });
      response.writeHead(reply === '' ? 500 : 200).end(reply);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const filter = new RspamdFilter(() => `http://127.0.0.1:${port}`, silentLogger);
  const judge = (action: string) => {
    reply = JSON.stringify({ action, score: 7.25, required_score: 15, symbols: {} });
    return filter.judge(MESSAGE, ['anna@example.test', 'bo@example.test']);
  };
  assert.deepEqual(await judge('add header'), { kind: 'judged', status: 'Yes, score=7.3 required=15.0' });
  assert.deepEqual(await judge('no action'), { kind: 'judged', status: 'No, score=7.3 required=15.0' });
  assert.deepEqual(await judge('greylist'), { kind: 'judged', status: 'No, score=7.3 required=15.0' });
  assert.deepEqual([await judge('reject'), await judge('soft reject')], [{ kind: 'refused' }, { kind: 'later' }]);
  const [first] = asked;
  assert.deepEqual([first?.url, first?.body], ['/checkv2', MESSAGE.bytes.toString()]);
  const { ip, helo, rcpt, from } = first?.headers ?? {};
  assert.deepEqual([ip, helo, rcpt], ['192.0.2.1', 'mx.outside.test', 'anna@example.test,bo@example.test']);
  assert.equal(Buffer.from(from ?? '', 'latin1').toString(), MESSAGE.sender);
  const rest = Buffer.from('more of it\r\n'.repeat(100_000));
  await filter.judge({ ...MESSAGE, rest: piecesOf(rest) }, []);
  assert.ok(asked.at(-1)?.body === Buffer.concat([MESSAGE.bytes, rest]).toString(), 'a large one, from its file');
  assert.equal(asked.at(-1)?.headers['content-length'], String(MESSAGE.bytes.length + rest.length));
  for (const nonsense of ['', 'no json', '{"action":1}']) {
    reply = nonsense;
    assert.deepEqual(await filter.judge(MESSAGE, []), { kind: 'unknown' });
  }
  assert.deepEqual(await new RspamdFilter(() => '', silentLogger).judge(MESSAGE, []), { kind: 'unknown' });
});
