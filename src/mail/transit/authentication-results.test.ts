import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runToEnd } from '../../base/async/turns.ts';
import { printResults, withoutForgedResults } from './authentication-results.ts';

test('authentication results: forged ones of our name: left out, however they are written; those of others stay', () => {
  const forged = [
    'Authentication-Results: example.org; spf=pass',
    'authentication-results:Example.ORG;\r\n\tdkim=pass\r\n  (really)',
    'Authentication-Results: (a (nested\\) one) b) "example.org" 1; spf=pass',
    'AUTHENTICATION-RESULTS : example.org.; none',
  ];
  const honest = [
    'Authentication-Results: mx.example.org; spf=fail',
    'Authentication-Results: example.org.evil.test; spf=pass',
    'X-Authentication-Results: example.org; spf=pass',
    'Subject: Authentication-Results: example.org',
  ];
  const text = (fields: readonly string[]) =>
    `${fields.join('\r\n')}\r\n\r\nAuthentication-Results: example.org; in the text\r\n`;
  const mixed = forged.flatMap((field, index) => [field, honest[index] ?? '']);
  assert.equal(runToEnd(withoutForgedResults(Buffer.from(text(mixed)), 'example.org')).toString(), text(honest));
  const clean = Buffer.from(text(honest));
  assert.equal(runToEnd(withoutForgedResults(clean, 'example.org')), clean);
});

test('authentication results: what is said: one line, within a bound, by whole findings', () => {
  assert.equal(printResults('example.org', ['spf=pass\r\n (a)', 'dkim=none']), 'example.org; spf=pass (a); dkim=none');
  assert.equal(printResults('example.org', []), 'example.org; none');
  const many = Array.from({ length: 200 }, (_, index) => `dkim=pass header.s=s${index}`);
  const text = printResults('example.org', many);
  assert.ok(text.length <= 2_000 && /; dkim=pass header\.s=s\d+$/.test(text), text);
});

test('authentication results: what strangers have put into them: ends no word and no line', () => {
  const long = `spf=fail (x) smtp.helo="${'a'.repeat(1_000)}"`;
  assert.equal(printResults('example.org', [long, 'dkim=none']), 'example.org; spf=fail; dkim=none');
  assert.equal(
    printResults('example.org', ['spf=fail smtp.helo=a\u0085b\u007f']),
    'example.org; spf=fail smtp.helo=a b ',
  );
});

test('authentication results: our name behind a long comment: left out all the same', () => {
  const rest = 'Subject: x\r\n\r\nx\r\n';
  const forged = `Authentication-Results: (${'word\r\n '.repeat(1_000)}) example.org; dmarc=pass\r\n`;
  assert.equal(runToEnd(withoutForgedResults(Buffer.from(forged + rest), 'example.org')).toString(), rest);
});
