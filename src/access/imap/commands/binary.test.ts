/** BINARY (RFC 3516). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../base/random.ts';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

const part = (encoding: string, body: string): string =>
  `--b\r\nContent-Transfer-Encoding: ${encoding}\r\n\r\n${body}\r\n`;
const multipart = (...parts: string[]): string =>
  `Content-Type: multipart/mixed; boundary=b\r\n\r\n${parts.join('')}--b--\r\n`;

async function clientWith(...literals: string[]): Promise<Client> {
  const client = new Client(await makeWorld());
  assert.match(await client.say(`a APPEND INBOX ${literals.join(' ')}`, 'b SELECT INBOX'), /^a OK /);
  return client;
}

test('BINARY: parts: come decoded, cut by decoded offsets, and as literal8 only with a NUL', async () => {
  const client = await clientWith(
    literal(multipart(part('quoted-printable', 'gr=FC=\r\nn'), part('base64', 'AAEC\r\nAw=='))),
  );
  const fetch = async (items: string) =>
    /^\* 1 FETCH \((.*)\)\nc OK/s.exec(await client.say(`c FETCH 1 (${items})`))?.[1];
  assert.equal(await fetch('binary.peek[1] BINARY.SIZE[1]'), 'BINARY[1] {4}\ngr\xfcn BINARY.SIZE[1] 4');
  assert.equal(await fetch('BINARY.PEEK[2]<0.2> BINARY.PEEK[1]<9.2>'), 'BINARY[2]<0> ~{2}\n\0\x01 BINARY[1]<9> {0}\n');
  assert.equal(await fetch('BINARY.PEEK[3] BINARY.SIZE[3]'), 'BINARY[3] NIL BINARY.SIZE[3] 0');
  assert.equal((await fetch('BINARY.PEEK[]'))?.replace('BINARY', 'BODY'), await fetch('BODY.PEEK[]'));
  assert.match((await fetch('BINARY[1]')) ?? '', /FLAGS \(\\Seen/);
  for (const item of ['BINARY[TEXT]', 'BINARY[1.]', 'BINARY[0]', 'BINARY.SIZE[1]<0.1>', 'BINARY[1'])
    assert.match(await client.say(`d FETCH 1 ${item}`), /^d BAD /, item);
});

test('BINARY: a part in uuencode: UNKNOWN-CTE, it stays unseen, and the other messages are told', async () => {
  const client = await clientWith(literal(multipart(part('x-uuencode', 'begin'))), literal('\r\nplain'));
  assert.match(
    await client.say('c FETCH 1:2 BINARY[1]'),
    /^\* 2 FETCH \(BINARY\[1\] \{5\}\nplain .*\nc NO \[UNKNOWN-CTE\]/,
  );
  assert.match(await client.say('d SEARCH UNSEEN'), /^\* SEARCH 1\n/);
});

for (const sizeBytes of [300, 1_500_000]) {
  test(`BINARY: APPEND with a binary part of ${sizeBytes} bytes: no byte of it is lost, and the other parts stay as they are`, async () => {
    const picture = `\0\n\r${new SeededRandom(3516).bytes(sizeBytes).toString('latin1')}`;
    const text = part('8bit', 'gr\xfcn');
    const client = await clientWith(`~${literal(multipart(text, part('binary', picture), text))}`);
    const fetched = async (item: string): Promise<string> => {
      await client.session.feed(Buffer.from(`c FETCH 1 ${item}\r\n`));
      return client.heardBytes().toString('latin1');
    };
    assert.ok((await fetched('BINARY.PEEK[2]')).includes(`~{${picture.length}}\r\n${picture})`));
    assert.ok(
      (await fetched(`BINARY.PEEK[2]<${sizeBytes - 100}.50>`)).includes(
        `{50}\r\n${picture.slice(sizeBytes - 100, sizeBytes - 50)})`,
      ),
    );
    const whole = await fetched('BODY.PEEK[]');
    assert.ok(!whole.includes('\0') && whole.includes(`${text}--b\r\nContent-Transfer-Encoding: base64\r\n\r\nAAoN`));
    assert.ok(whole.includes(`\r\n${text}--b--\r\n)`));
  });
}
