import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { GreetingOptions } from '../front/protocol.ts';
import { pop3Limits } from '../limits.ts';
import { cutAt, told } from '../testing/dialogue-client.ts';
import { mechanismsIn, Pop3Greeting } from './pop3-greeting.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

function greeted(options: Partial<GreetingOptions> = {}) {
  const greeting = new Pop3Greeting({ secure: true, startTls: false, allowPlaintext: false, ...options });
  assert.equal(told(greeting.greet()), '+OK Holdfast ready\n');
  const say = (...lines: string[]) => told(greeting.feed(Buffer.from(lines.map((line) => `${line}\r\n`).join(''))));
  return { greeting, say };
}

test('pop3 greeting: without TLS: no login is offered or taken, until STLS', () => {
  const { greeting, say } = greeted({ secure: false, startTls: true });
  assert.match(say('CAPA'), /\nIMPLEMENTATION Holdfast\nSTLS\n\.\n$/);
  assert.equal(say('USER jo', `AUTH PLAIN ${base64('\0jo\0x')}`), '-ERR [AUTH] Passwords need TLS\n'.repeat(2));
  assert.equal(say('STLS'), '+OK Begin TLS now\n<startTls>');
  assert.equal(told(greeting.tlsStarted()), '');
  assert.match(say('CAPA'), /\nIMPLEMENTATION Holdfast\nUSER\nSASL PLAIN\n\.\n$/);
  assert.match(say('STLS'), /^-ERR /);
});

test('pop3 greeting: what was said in the clear around STLS counts for nothing inside it', () => {
  const options = { secure: false, startTls: true, allowPlaintext: true };
  assert.match(greeted(options).say('STLS', 'USER jo'), /^-ERR .*\n-ERR .*\n<close>$/);
  const { greeting, say } = greeted(options);
  say('USER jo', 'STLS');
  greeting.tlsStarted();
  assert.equal(say('PASS secret'), '-ERR Send USER first\n');
});

test('pop3 greeting: USER and PASS: spaces belong to the password, refusals have their codes, the rest is handed over', () => {
  const { greeting, say } = greeted({ offersScram: () => true });
  assert.equal(say('user jö', 'PASS  a b '), '+OK Send the password\n<jö| a b >');
  assert.equal(told(greeting.refused('wrong')), '-ERR [AUTH] Wrong user or password\n');
  assert.equal(say('PASS again'), '-ERR Send USER first\n');
  say('USER jo', 'PASS x', 'USER jo', 'PASS y', 'STAT');
  assert.equal(told(greeting.refused('temporary')), '-ERR [SYS/TEMP] Try again later\n+OK Send the password\n<jo|y>');
  const { tag, rest } = greeting.handOver();
  assert.deepEqual([mechanismsIn(tag), rest.toString()], [['PLAIN', 'SCRAM-SHA-256'], 'STAT\r\n']);
});

test('pop3 greeting: AUTH: listed, unknown, given up, in two lines, and in several steps', () => {
  const { greeting, say } = greeted({ offersScram: () => true });
  assert.equal(say('AUTH'), '+OK Mechanisms follow\nPLAIN\nSCRAM-SHA-256\n.\n');
  assert.equal(
    say('AUTH CRAM-MD5', 'AUTH PLAIN', '*'),
    '-ERR Unknown mechanism\n+ \n-ERR Authentication was cancelled\n',
  );
  assert.equal(say('auth plain', base64('\0jo\0secret')), '+ \n<jo|secret>');
  greeting.refused('wrong');
  assert.equal(say(`AUTH SCRAM-SHA-256 ${base64('first')}`), '<exchange first>');
  assert.equal(told(greeting.challenge('proof')), `+ ${base64('proof')}\n`);
  assert.equal(say(''), '<exchange >');
});

test('pop3 greeting: a browser, a load balancer, a line without end: cut off', () => {
  assert.equal(greeted().say('GET / HTTP/1.1'), '<close>');
  assert.match(greeted().say('PROXY TCP4 192.0.2.1 192.0.2.2 1 110'), /PROXY protocol.*\n<close>$/);
  assert.match(told(greeted().greeting.feed(Buffer.alloc(pop3Limits.lineBytes + 1, 'a'))), /too long\n<close>$/);
});

test('pop3 greeting: fuzzed bytes, cut anywhere: the same answers as whole, and none echoes them', async () => {
  const words = ['USER ', 'PASS ', 'AUTH ', 'PLAIN', 'CAPA', 'QUIT', '\r\n', '\r\n', '\n', ' ', '*', '=', 'AGoAeA=='];
  const part = fc.oneof(
    { weight: 6, arbitrary: fc.constantFrom(...words).map((word) => Buffer.from(word)) },
    fc.uint8Array({ maxLength: 5 }),
  );
  const property = fc.property(fc.array(part, { maxLength: 30, size: 'max' }), fc.array(fc.nat()), (parts, places) => {
    const bytes = Buffer.concat(parts);
    const effects = greeted().greeting.feed(bytes);
    const { greeting } = greeted();
    assert.equal(told(cutAt(bytes, places).flatMap((piece) => greeting.feed(piece))), told(effects));
    assert.match(told(effects.filter(({ type }) => type === 'send')), /^[ -~\n]*$/);
  });
  await fc.assert(property, { numRuns: 1_000 });
});
