import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseProxyHeader } from './proxy-header.ts';

const START = '0d0a0d0a000d0a515549540a';
const hex = (value: number, bytes: number): string => value.toString(16).padStart(2 * bytes, '0');
const binary = (command: string, body: string): Buffer =>
  Buffer.from(`${START}${command}${hex(body.length / 2, 2)}${body}`, 'hex');
const line = (text: string): Buffer => Buffer.from(`${text}\r\n`, 'latin1');

const headers = fc
  .tuple(fc.ipV4(), fc.nat(65_535), fc.boolean(), fc.uint8Array({ maxLength: 40 }))
  .map(([address, port, isText, extensions]) => {
    const source = Buffer.from(address.split('.').map(Number)).toString('hex');
    const body = `${source}c0000201${hex(port, 2)}0019${Buffer.from(extensions).toString('hex')}`;
    const bytes = isText ? line(`PROXY TCP4 ${address} 192.0.2.1 ${port} 25`) : binary('2111', body);
    return { bytes, client: { address, port } };
  });

test('proxy header: either version, cut anywhere and with anything behind it: the client, and its exact size', async () => {
  const property = fc.property(headers, fc.uint8Array(), ({ bytes, client }, rest) => {
    for (let size = 0; size < bytes.length; size++)
      assert.equal(parseProxyHeader(bytes.subarray(0, size)).kind, 'incomplete');
    assert.deepEqual(parseProxyHeader(Buffer.concat([bytes, rest])), {
      kind: 'whole',
      sizeBytes: bytes.length,
      client,
    });
  });
  await fc.assert(property, { seed: 1 });
});

test('proxy header: with any bytes changed: it never throws, and never takes more than has come', async () => {
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 });
  const property = fc.property(headers, changes, ({ bytes }, changed) => {
    for (const [index, value] of changed) bytes[index % bytes.length] = value;
    const header = parseProxyHeader(bytes);
    assert.ok(header.kind !== 'whole' || header.sizeBytes <= bytes.length);
  });
  await fc.assert(property, { seed: 1, numRuns: 3_000 });
});

test('proxy header: an IPv6 client has the spelling of a socket; a check of the balancer has no client', () => {
  const addressIn = (bytes: Buffer) => {
    const header = parseProxyHeader(bytes);
    return header.kind === 'whole' ? header.client?.address : header.kind;
  };
  assert.equal(addressIn(line('PROXY TCP6 2001:DB8:0:0::7 ::1 1 25')), '2001:db8::7');
  assert.equal(addressIn(line('PROXY TCP6 ::ffff:192.0.2.7 ::1 1 25')), '192.0.2.7');
  assert.equal(addressIn(binary('2121', `20010db8${hex(7, 12)}${hex(1, 16)}00010019`)), '2001:db8::7');
  for (const own of [line('PROXY UNKNOWN'), binary('2000', '')]) assert.equal(addressIn(own), undefined);
  const wrong = [
    'EHLO a',
    'PROXY TCP4 ::1 ::1 1 2',
    'PROXY TCP4 1.2.3.4 1.2.3.4 65536 2',
    `PROXY UNKNOWN ${'x'.repeat(99)}`,
  ];
  for (const bytes of [...wrong.map(line), binary('3111', ''), binary('2111', '00')])
    assert.equal(addressIn(bytes), 'invalid');
});
