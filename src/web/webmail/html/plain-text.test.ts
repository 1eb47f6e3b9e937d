import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { htmlLimits } from './limits.ts';
import { findLinks, termFinder, textBlocks } from './plain-text.ts';
import { historyStart } from './quoted-headers.ts';
import { linkUrl, pictureUrl } from './urls.ts';

const FLOWED = 'text/plain; Format="flowed"';
const blocks = (text: string, type = '') => textBlocks(text, type).map((block) => `${block.depth}:${block.text}`);

test('plain text: fixed lines: keep their breaks and indentation, and quotes nest', () => {
  assert.deepEqual(blocks('a \r\n b\n> c\n> > d\n>> e\nf\n'), ['0:a \n b', '1:c', '2:d\ne', '0:f']);
  assert.equal(textBlocks('>'.repeat(100_000), '')[0]?.depth, htmlLimits.quoteDepth);
});

test('plain text: flowed lines: are joined, but not across quotes or the signature mark', () => {
  assert.deepEqual(blocks('a \nb \n> c \n> d\n >e \n-- \nf', FLOWED), ['0:a b ', '1:c d', '0:>e \n-- \nf']);
});

test('plain text: any paragraph, wrapped anywhere with DelSp: is restored', async () => {
  const pieces = fc.array(fc.string({ unit: fc.constantFrom('a', ' ', '>', 'ü') }));
  await fc.assert(
    fc.property(pieces, fc.nat(htmlLimits.quoteDepth), (start, depth) => {
      const lines = [...start, '.'].map((piece) => `${'>'.repeat(depth)} ${piece}`);
      assert.deepEqual(blocks(lines.join(' \r\n'), `${FLOWED}; delsp=yes`), [`${depth}:${start.join('')}.`]);
    }),
  );
});

test('plain text: links: end before punctuation, and have only safe schemes', () => {
  const text = '(https://a.test/x_(y)), <http://b.test/?q=1> www.c.test. jo+1@d.test. javascript:alert(1) www...';
  assert.deepEqual(
    [...findLinks(text)].map(({ url }) => url),
    ['https://a.test/x_(y)', 'http://b.test/?q=1', 'https://www.c.test', 'mailto:jo+1@d.test'],
  );
});

test('plain text: search terms: are literal, in any case, and a phrase may span lines', () => {
  const text = 'C++ in MÜNCHEN, floor\nplan';
  const found = [...termFinder(['c++', 'münchen', 'floor', 'floor plan', ' ', '.*'])(text)];
  assert.deepEqual(
    found.map(({ start, end }) => text.slice(start, end)),
    ['C++', 'MÜNCHEN', 'floor\nplan'],
  );
});

test('URLs in mail: relative and active ones: are refused', () => {
  for (const url of [
    '/my/log-out',
    'x.png',
    'java\nscript:1',
    'data:text/html,x',
    'blob:https://a.test/1',
    'file:///a',
  ])
    assert.deepEqual([linkUrl(url), pictureUrl(url)], [undefined, undefined], url);
  assert.equal(pictureUrl('//a.test/x'), 'https://a.test/x');
});

test("Outlook's history: header lines in several languages: start it, but a timetable does not", () => {
  const start = (text: string) => historyStart(text.split('\n'));
  assert.equal(start('Yes.\n\nFrom: Al\nSent: Monday\nTo: Bo;\n Cy\nSubject: Lease\n\nFrom: Bo'), 2);
  assert.equal(start('Ja.\n-----Ursprüngliche Nachricht-----\nVon: Al\nGesendet: Montag\nAn: Bo\nBetreff: Miete'), 1);
  assert.equal(start("Oui.\n-----Message d'origine-----\nDe\u00a0: Al\nEnvoyé\u00a0: lundi\nObjet\u00a0: Bail"), 1);
  assert.equal(start(`Yes.\n${'_'.repeat(32)}\n*From:* Al\n*Date:* Monday\n*Subject:* Lease`), 1);
  assert.equal(start('Your train\nFrom: Hamburg\nTo: Berlin\nDate: Monday\n\nSubject: to change'), -1);
});
