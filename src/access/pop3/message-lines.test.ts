import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { cutAt } from '../testing/dialogue-client.ts';
import { MessageLines } from './message-lines.ts';

/** By whole lines, as RFC 1939 3 and 7 tell it. */
function expected(text: string, bodyLines: number): string {
  const lines = text.match(/[^\n]*\n|[^\n]+/g) ?? [];
  const emptyLine = lines.findIndex((line) => /^\r*\n$/.test(line));
  const wanted = emptyLine === -1 ? lines : lines.slice(0, emptyLine + 1 + bodyLines);
  const stuffed = wanted.map((line) => line.replace(/^\./, '..').replace(/[^\n]$/, '$&\r\n'));
  return `${stuffed.join('')}.\r\n`;
}

test('pop3 message lines: any message, cut anywhere: dots are doubled, TOP stops, and only the end is one dot', async () => {
  const message = fc.array(fc.constantFrom('\r\n', '\r\n', '.', '.', 'a', '\xe4', '\n'), { maxLength: 40 });
  const count = fc.constantFrom(0, 1, 3, Infinity);
  const property = fc.property(message, count, fc.array(fc.nat()), (parts, bodyLines, places) => {
    const lines = new MessageLines(bodyLines);
    const pieces = cutAt(Buffer.from(parts.join(''), 'latin1'), places).map((piece) => lines.of(piece));
    const response = Buffer.concat(pieces).toString('latin1') + lines.end();
    assert.equal(response, expected(parts.join(''), bodyLines));
    assert.equal(`\n${response}`.indexOf('\n.\r\n'), response.length - 3);
  });
  await fc.assert(property, { numRuns: 1_000 });
});
