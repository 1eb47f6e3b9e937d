import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { SMTPConnection } from 'smtp-server/lib/smtp-connection.js';
import { plainAddressIn } from './plain-address.ts';

const connection = { _server: { options: {}, logger: { error: () => undefined } }, session: {} };
const byLibrary = (name: string, line: string): unknown =>
  SMTPConnection.prototype._parseAddressCommand.call(connection, name, line);

test('plain address: any line that is taken for plain: the library reads the same in it', () => {
  const usual = fc.constantFrom('a', 'Z', '7', 'a'.repeat(70));
  const rare = fc.constantFrom(
    '.',
    '-',
    '_',
    '+',
    '=',
    'xn--',
    'xn--bcher-kva',
    '@',
    ' ',
    ':',
    '>',
    '"',
    'ü',
    'ſ',
    '\t',
  );
  const word = fc.array(fc.oneof({ arbitrary: usual, weight: 4 }, rare), { maxLength: 5 }).map((all) => all.join(''));
  const command = fc.constantFrom('MAIL FROM:', 'rcpt to:', 'Rcpt To:', 'RCPT TO: ', 'MAIL TO:');
  const line = fc
    .tuple(command, word, word, fc.constantFrom('', '', '', ' ', ' SIZE=5'))
    .map(([begin, localPart, domain, end]) => `${begin}<${localPart}@${domain}>${end}`);
  let plain = 0;
  const property = fc.property(fc.constantFrom('mail from', 'rcpt to'), line, (name, text) => {
    const address = plainAddressIn(name, text);
    if (address === undefined) return;
    plain += 1;
    assert.deepEqual(byLibrary(name, text), { address, args: false });
  });
  fc.assert(property, { seed: 1, numRuns: 20_000 });
  assert.ok(plain > 200, `only ${plain} lines were plain`);
});
