import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GreetingOptions } from '../front/protocol.ts';
import { told } from '../testing/dialogue-client.ts';
import { ManageSieveGreeting } from './managesieve-greeting.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const PLAIN = base64('\0jo\0secret');

function greeted(options: Partial<GreetingOptions> = {}) {
  const greeting = new ManageSieveGreeting({ secure: false, startTls: true, allowPlaintext: true, ...options });
  const say = (...lines: string[]) => told(greeting.feed(Buffer.from(lines.map((line) => `${line}\r\n`).join(''))));
  return { greeting, say, first: told(greeting.greet()) };
}

test('managesieve greeting: without TLS: no mechanism until STARTTLS, and then the capabilities come unasked', () => {
  const { greeting, say, first } = greeted({ allowPlaintext: false });
  assert.match(first, /^"IMPLEMENTATION" .*\n"SIEVE" ".*fileinto.*"\n.*"SASL" ""\n"STARTTLS"\n"VERSION" "1.0"\nOK /s);
  assert.equal(say('CAPABILITY'), first);
  assert.equal(say(`AUTHENTICATE "PLAIN" "${PLAIN}"`), 'NO (ENCRYPT-NEEDED) "Passwords need TLS"\n');
  assert.equal(say('STARTTLS'), 'OK "Begin TLS now"\n<startTls>');
  assert.equal(told(greeting.tlsStarted()), first.replace('""\n"STARTTLS"', '"PLAIN"'));
  assert.match(greeted().say('STARTTLS', 'NOOP'), /^NO .*\nBYE .*\n<close>$/);
});

test('managesieve greeting: enotify and its method: are announced', () => {
  assert.match(greeted().first, / enotify .*\n"NOTIFY" "mailto"\n/);
});

test('managesieve greeting: AUTHENTICATE: given up, in one line, as a literal, and in several steps', () => {
  const { greeting, say } = greeted({ offersScram: () => true });
  assert.equal(say('AUTHENTICATE "PLAIN"', '"*"'), '""\nNO "Authentication was cancelled"\n');
  assert.equal(say(`Authenticate "plain" "${PLAIN}"`), '<jo|secret>');
  assert.equal(told(greeting.refused('temporary')), 'NO (TRYLATER) "Try again later"\n');
  assert.equal(say('AUTHENTICATE "PLAIN"', `{${PLAIN.length}+}`, PLAIN), '""\n<jo|secret>');
  assert.equal(told(greeting.refused('wrong')), 'NO "Wrong user or password"\n');
  assert.equal(say(`AUTHENTICATE "SCRAM-SHA-256" "${base64('first')}"`), '<exchange first>');
  assert.equal(told(greeting.challenge('proof')), `"${base64('proof')}"\n`);
  assert.equal(say('""', 'LISTSCRIPTS'), '<exchange >');
  assert.equal(greeting.handOver().rest.toString(), 'LISTSCRIPTS\r\n');
});

test('managesieve greeting: NOOP and LOGOUT work; scripts, browsers and large literals do not', () => {
  assert.equal(greeted().say('NOOP "a"', 'LOGOUT', 'NOOP'), 'OK (TAG "a") "Done"\nOK "Goodbye"\n<close>');
  assert.match(greeted().say('PUTSCRIPT "a" {8+}', 'LOGOUT', ''), /^NO [^\n]*\n$/);
  assert.equal(greeted().say('POST / HTTP/1.1'), '<close>');
  assert.match(greeted().say('PROXY TCP4 192.0.2.1 192.0.2.2 1 4190'), /^BYE "The PROXY protocol.*\n<close>$/);
  assert.match(greeted().say('AUTHENTICATE "PLAIN" {1000000+}'), /^BYE .*\n<close>$/);
});
