/**
 * The printer copies bytes about; here the same is written in the way that is easy to read, and both must agree on
 * every message.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { rawTextBytes } from '../../../mail/message/encoding/raw-text.ts';
import type { EnvelopeAddress } from '../../../mail/message/header/address-list.ts';
import type { Envelope } from '../../../mail/message/header/envelope.ts';
import type { Parameter } from '../../../mail/message/header/parameters.ts';
import { type MessageStructure, type Part, parseMessage } from '../../../mail/message/mime.ts';
import { encodeStructure } from '../../../mail/message/structure/structure-codec.ts';
import { corpusMails } from '../../../mail/testing/corpus.ts';
import { list, nstring, string } from '../wire/print.ts';
import { ResponseBuffer } from '../wire/response-buffer.ts';
import { printBody, printEnvelope } from './print-structure.ts';

function addressesOf(addresses: readonly EnvelopeAddress[]): string {
  const each = addresses.map(({ name, route, mailbox, host }) => list([name, route, mailbox, host].map(nstring)));
  return each.length === 0 ? 'NIL' : `(${each.join('')})`;
}

function envelopeOf({ date, subject, inReplyTo, messageId, ...lists }: Envelope): string {
  const { from, sender, replyTo, to, cc, bcc } = lists;
  const people = [from, sender, replyTo, to, cc, bcc].map(addressesOf);
  return list([nstring(date), nstring(subject), ...people, nstring(inReplyTo), nstring(messageId)]);
}

function parametersOf(parameters: readonly Parameter[]): string {
  const words = parameters.flatMap(({ name, value }) => [string(name.toUpperCase()), string(value)]);
  return words.length === 0 ? 'NIL' : list(words);
}

function extensionOf({ disposition, languages, location }: Part): string[] {
  const shown = disposition && list([string(disposition.type), parametersOf(disposition.parameters)]);
  const tags = languages.length > 1 ? list(languages.map(string)) : nstring(languages[0]);
  return [shown ?? 'NIL', tags, nstring(location)];
}

function bodyOf(part: Part, isExtended: boolean): string {
  const parameters = parametersOf(part.parameters);
  const subtype = string(part.subtype.toUpperCase());
  if (part.children.length > 0) {
    const children = part.children.map((child) => bodyOf(child, isExtended)).join('');
    return list([children, subtype, ...(isExtended ? [parameters, ...extensionOf(part)] : [])]);
  }
  const { message, sizeBytes, lines } = part;
  const fields = [string(part.type.toUpperCase()), subtype, parameters, nstring(part.id), nstring(part.description)];
  fields.push(string(part.encoding.toUpperCase() || '7BIT'), String(sizeBytes));
  if (message !== null) fields.push(envelopeOf(message.envelope), bodyOf(message.root, isExtended));
  if (message !== null || part.type === 'text') fields.push(String(lines));
  return list([...fields, ...(isExtended ? [nstring(part.md5), ...extensionOf(part)] : [])]);
}

function assertPrinted({ envelope, root }: MessageStructure, bytes: Uint8Array, about: string): void {
  const kept = { bytes, addedBytes: 0 };
  const read = (): Buffer => assert.fail('Nothing is missing in it');
  const response = new ResponseBuffer();
  const wanted = [envelopeOf(envelope), bodyOf(root, false), bodyOf(root, true)].map((text) => rawTextBytes(text));
  printEnvelope(response, kept, read);
  assert.equal(response.take().toString('latin1'), wanted[0]?.toString('latin1'), about);
  for (const isExtended of [false, true]) {
    printBody(response, kept, isExtended, read);
    assert.equal(response.take().toString('latin1'), wanted[isExtended ? 2 : 1]?.toString('latin1'), about);
  }
}

test('print structure: real mail: as the plain way prints it', () => {
  for (const { name, bytes } of corpusMails(20)) {
    const structure = parseMessage(bytes);
    assertPrinted(structure, encodeStructure(structure), name);
  }
});

test('print structure: any words in any part: as the plain way prints them', async () => {
  const written = (...units: string[]) =>
    fc.string({ unit: fc.constantFrom('a', 'Z', ' ', '"', '\\', ...units), maxLength: 6 });
  const word = fc.oneof(
    written('é', 'ß', '\0', '\t'),
    // What is no UTF-8 (mail/message/encoding/raw-text.ts).
    written('\udcff'),
    fc.constantFrom('text', 'plain', 'x'.repeat(1_001)),
  );
  const nullable = fc.option(word);
  const parameters = fc.array(fc.record({ name: word, value: word }), { maxLength: 3 });
  const facts = fc.record({
    type: word,
    subtype: word,
    parameters,
    encoding: word,
    id: nullable,
    description: nullable,
    disposition: fc.option(fc.record({ type: word, parameters })),
    languages: fc.array(word, { maxLength: 3 }),
    location: nullable,
    md5: nullable,
    lines: fc.nat(),
  });
  const parsed = parseMessage(Buffer.from('Subject: x\r\n\r\ny'));
  await fc.assert(
    fc.property(facts, word, (part, subject) => {
      const structure = { envelope: { ...parsed.envelope, subject }, root: { ...parsed.root, ...part } };
      assertPrinted(structure, encodeStructure(structure), 'any');
    }),
  );
});

test('print structure: a damaged one: a problem, and it ends', async () => {
  const { bytes } = [...corpusMails(2_000)][1] ?? assert.fail('There is mail');
  const whole = encodeStructure(parseMessage(bytes));
  await fc.assert(
    fc.property(fc.nat(whole.length - 1), fc.nat(255), fc.boolean(), (place, byte, isCut) => {
      const damaged = Buffer.from(isCut ? whole.subarray(0, place) : whole);
      if (!isCut) damaged[place] = byte;
      const response = new ResponseBuffer();
      try {
        printBody(response, { bytes: damaged, addedBytes: 0 }, true, () => Buffer.alloc(0));
      } catch (error) {
        assert.ok(error instanceof Error);
      }
      assert.ok(response.length < 100 * whole.length);
    }),
  );
});
