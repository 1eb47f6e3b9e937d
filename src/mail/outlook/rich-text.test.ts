import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Parser } from 'htmlparser2';
import PostalMime from 'postal-mime';
import { sha256 } from '../../base/checksum.ts';
import { SeededRandom } from '../../base/random.ts';
import { sampled } from '../../base/testing/sample.ts';
import { assertLinear } from '../testing/linear.ts';
import { bodyOf } from './body.ts';
import { mimeMessageOf } from './mime/message.ts';
import { conversionWith, itemOf, type PlainAttachment, type Values } from './testing/items.ts';
import { CONTRACT, compoundFile, compressedRtf, PNG } from './testing/rtf.ts';
import { fileOf } from './testing/tnef.ts';

const [IN_SYNC, PLAIN, RTF, POSITION] = [0x0e1f, 0x1000, 0x1009, 0x370b];
const { raw } = String;
const document = (body: string): string => raw`{\rtf1{\colortbl;\red255\green0\blue0;\red999\blue-1\green7;}${body}}`;
const link = (target: string, shown = 'x'): string => raw`{\field{\*\fldinst HYPERLINK ${target}}{\fldrslt ${shown}}}`;

function read(rtf: string, values: Values = {}) {
  const conversion = conversionWith();
  const item = itemOf({ values: { [RTF]: compressedRtf(rtf), ...values } });
  return { ...bodyOf(item, conversion, { formats: true }), remarks: conversion.remarks };
}

/** Without the wrapper and the fixed attributes. */
const htmlOf = (body: string): string | undefined =>
  read(document(body)).html?.replace(/^<div[^>]*>|<\/div>$| style="(?:margin:0|width:\d+%)"|(?<=<table|<tr)[^>]*/g, '');

function assertHtml(cases: readonly (readonly [rtf: string, html: string])[]): void {
  for (const [body, html] of cases) assert.equal(htmlOf(body), html, body);
}

test('rich text: characters and paragraphs: keep their formatting', () => {
  assertHtml([
    [raw`a{\b b\i c\b0 d}e\strike f\plain g`, '<div>a<b>b</b><b><i>c</i></b><i>d</i>e<s>f</s>g</div>'],
    [
      raw`\uldb a\ulnone\ulc1 b\super c\sub d\nosupersub\striked1 e`,
      '<div><u>a</u>b<sup>c</sup><sub>d</sub><s>e</s></div>',
    ],
    [
      raw`\cf1\highlight2 a\cf0\highlight0 b\cf9 c`,
      '<div><span style="color:#ff0000;background-color:#ff0700">a</span>bc</div>',
    ],
    [
      raw`\qc a\par\pard\par\rtlpar b\line\tab c`,
      '<div style="text-align:center">a</div><div><br></div><div dir="rtl">b<br>\tc</div>',
    ],
    [
      raw`\li400\fi-900 \u-10179?\u-8704?{\footnote\pard b\par}`,
      '<div style="margin-left:20pt;text-indent:-20pt">😀 [b ] </div>',
    ],
  ]);
});

test('rich text: lists: are nested, and keep their numbers', () => {
  assertHtml([
    [
      raw`{\listtext 3.\tab}a\par{\listtext o\tab}\ilvl1 b\par{\listtext 4.\tab}\ilvl0 c\par\pard d`,
      '<ol><li value="3">a<ul><li>b</li></ul></li><li value="4">c</li></ol><div>d</div>',
    ],
    [raw`{\pntext (b)\tab}a\par`, '<ol><li style="text-indent:-1.2em;list-style-type:none">(b) a</li></ol>'],
  ]);
});

test('rich text: tables: keep their cells, merged and nested ones too', () => {
  assertHtml([
    [
      raw`\trowd\cellx20\intbl a\par b\cell\row\trowd\cellx10\cellx20\cell c\cell\row\pard d`,
      '<table><tr><td colspan="2"><div>a</div><div>b</div></td></tr><tr><td></td><td><div>c</div></td></tr></table><div>d</div>',
    ],
    [
      raw`\trowd\clvmgf\cellx1\cellx2\clmrg\cellx3 a\cell b\cell\cell\row\trowd\clvmrg\cellx1\cellx3\cell c\cell\row`,
      '<table><tr><td rowspan="2"><div>a</div></td><td><div>b</div></td></tr><tr><td><div>c</div></td></tr></table>',
    ],
    [
      raw`\trowd\clbrdrt\brdrs\clcbpat1\cellx9\intbl\itap2 a\nestcell{\*\nesttableprops\trowd\cellx5\nestrow}{\nonesttables\par}\itap1\cell\row`,
      '<table><tr><td style="width:100%;background-color:#ff0000;border:1px solid"><table><tr><td><div>a</div></td></tr></table></td></tr></table>',
    ],
  ]);
});

test('rich text: markup in text, links and fonts: stays text, and only safe links are links', () => {
  assertHtml([
    ['<script>&amp;"', '<div>&lt;script&gt;&amp;amp;&quot;</div>'],
    [link(raw`"https://a.test/<" \\l "b"`, raw`a{\b b}`), '<div><a href="https://a.test/&lt;#b">a<b>b</b></a></div>'],
    [link('http://a.test/"onclick=x'), '<div><a href="http://a.test/&quot;onclick=x">x</a></div>'],
    [link('"javascript:x()"') + link('" data:text/html,http:"') + link('"cid:a"'), '<div>xxx</div>'],
    [link('"file://server/plan"'), '<div>x &lt;file://server/plan&gt;</div>'],
    [
      raw`{\fonttbl{\f1\fswiss A'"><i>:url(b);}}\f1 a`,
      `<div><span style="font-family:'aiurlb',sans-serif">a</span></div>`,
    ],
  ]);
});

test('rich text: hidden and deleted text: is ordinary text in no body', () => {
  const rtf = document(raw`a{\v secret\par{\pict\pngblip 00}}{\deleted old}{\revised new}`);
  const { text, html, remarks } = read(rtf, { [PLAIN]: 'asecretoldnew' });
  assert.deepEqual([text, remarks], ['anew', []]);
  assert.match(html ?? '', /"><div>a<del>old<\/del><ins>new<\/ins><\/div><\/div>$/);
  assert.equal(bodyOf(itemOf({ values: { [RTF]: compressedRtf(rtf) } }), conversionWith()).text, 'anew');
});

test('rich text: blank, outdated by the plain text, or too large as HTML: only plain text is left', () => {
  const large = read(document(link(`http://${'a'.repeat(8_000)}`, raw`a\par `.repeat(200))), { [PLAIN]: 'plain' });
  const stale = read(document('old'), { [PLAIN]: 'plain', [IN_SYNC]: false });
  for (const { text, html } of [large, stale, read(document(raw`\par`), { [PLAIN]: 'plain' })])
    assert.deepEqual([text, html], ['plain', undefined]);
  assert.deepEqual(large.remarks, ['its formatting is left out (it would be too large as HTML)']);
  assert.ok(read(document('same'), { [PLAIN]: 'same', [IN_SYNC]: false }).html);
});

test('rich text: not allowed: the message has the bytes that version 0.5.0 has stored', () => {
  const item = itemOf({ values: { [RTF]: compressedRtf(CONTRACT.replace('Chairs', raw`{\deleted Chairs}`)) } });
  const bytes = mimeMessageOf(item, { ...conversionWith(), allowsRichText: () => false });
  assert.equal(sha256(bytes).toString('hex'), '795648d9868a290c9ec5f82d88ac6560a02d16061e41a9a3bb09bffb66e09536');
});

/** The text with each picture's name in its place, the parts, and the remarks. */
async function pictured(body: string, attachments: PlainAttachment[] = []) {
  const conversion = conversionWith();
  const item = itemOf({ values: { [RTF]: compressedRtf(document(body)) }, attachments });
  const { html = '', attachments: parts } = await PostalMime.parse(mimeMessageOf(item, conversion));
  const nameOf = (id: string) => parts.find(({ contentId }) => contentId === `<${id}>`)?.filename;
  const shown = html.replace(/<img src="cid:(.*?)".*?>/g, (_, id) => `[${nameOf(id)}]`).replace(/<.*?>/g, '');
  return [
    shown.trim(),
    ...parts.map(({ disposition, filename }) => `${disposition} ${filename}`),
    ...conversion.remarks,
  ];
}

test('rich text: pictures: are in their places, and each is one part', async () => {
  const png = raw`{\pict{\*\picprop{\sp{\sn a}{\sv 1}}}\pngblip{\*\blipuid 00}${PNG}}`;
  const copy = raw`{\pict\wmetafile8 0100}`;
  const shape = raw`{\shp{\*\shpinst{\sp{\sn pib}{\sv{\pict\jpegblip\bin2 }}}}}}{\shprslt${copy}}}`;
  assert.deepEqual(await pictured(raw`a{\*\shppict${png}}{\nonshppict${copy}}b${shape}c${png}`), [
    'a[Picture 1.png]b[Picture 2.jpeg]c[Picture 1.png]',
    'inline Picture 1.png',
    'inline Picture 2.jpeg',
  ]);
  const object = { values: { 14085: 6, 12289: 'Chart', [POSITION]: 1 }, content: compoundFile(Buffer.from('BMchart')) };
  const logo = fileOf('logo.png', Buffer.from(PNG, 'hex'), { [POSITION]: 5 });
  const files = [logo, fileOf('a.txt', 'a', { [POSITION]: 3, 14098: 'a' }), object];
  assert.deepEqual(await pictured(raw`a\objattph b\objattph cid:a \objattph${png}`, files), [
    'a[Chart.bmp]bcid:a [logo.png]',
    'inline logo.png',
    'inline Chart.bmp',
    'attachment a.txt',
  ]);
  assert.deepEqual(await pictured(raw`a\objattph\objattph`, [logo]), ['a', 'attachment logo.png']);
  assert.deepEqual(await pictured(raw`{\pict\dibitmap0 28${'00'.repeat(43)}}${copy}{\pict\macpict 00}`), [
    '[Picture 1.bmp]',
    'inline Picture 1.bmp',
    'attachment Picture 2.wmf',
    'pictures inside its RTF body are left out',
    'the metafile pictures of its RTF body are attachments, because mail programs cannot show them',
  ]);
});

const SAFE_TAG =
  /^<(?:a|b|br|del|div|i|img|ins|li|ol|s|span|sub|sup|table|td|tr|u|ul)(?: (?:style="[\p{L}\p{N} #%',.:;-]+"|href="(?:https?|ftp|mailto|tel|sms):[^"<>]*"|src="cid:[\w.@]+"|(?:cellpadding|colspan|dir|rowspan|valign|value|width)="\w+"))*>$/iu;

function assertSafeAndBalanced(html: string, label: string): void {
  const open: string[] = [];
  for (const [tag, name = ''] of html.matchAll(/<\/?(\w*)[^>]*>?/g)) {
    if (tag.startsWith('</')) assert.equal(tag, `</${open.pop()}>`, label);
    else assert.match(tag, SAFE_TAG, label);
    if (!tag.startsWith('</') && name !== 'br' && name !== 'img') open.push(name);
  }
  assert.deepEqual([open, html.isWellFormed()], [[], true], label);
}

test('rich text: any text between any structure: every character arrives once, in order, with its emphasis', async () => {
  const words = raw`\par \line \cell \row \nestcell \nestrow \trowd \cellx9 \clmrg \clvmrg \intbl \itap3 \itap99 \pard \ilvl2 \ls1 \cf1 \qc`;
  const emphasis = fc.subarray(['b', 'i', 'strike', 'v']);
  const runs = fc.array(
    fc.tuple(fc.subarray(words.split(' ')), emphasis, fc.string({ unit: 'grapheme', minLength: 1 })),
  );
  const property = fc.property(runs, (all) => {
    const units = (text: string) => text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0)}?`);
    const rtf = all.map(
      ([before, on, text]) => `${before.join('')}{${on.map((word) => `\\${word}`).join('')}${units(text)}}`,
    );
    const html = read(document(`.${rtf.join('')}`)).html ?? '';
    assertSafeAndBalanced(html, html);
    const [found, open]: [string[], string[]] = [[], []];
    const marked = (text: string, on: string[]) => Array.from(text, (each) => `${on.join('')}:${each}`);
    new Parser({
      onopentag: (name) => open.push(name),
      onclosetag: () => open.pop(),
      ontext: (text) =>
        found.push(
          ...marked(
            text,
            open.filter((name) => /^[bis]$/.test(name)),
          ),
        ),
    }).end(html);
    const expected = all.flatMap(([, on, text]) =>
      on.includes('v')
        ? []
        : marked(
            text,
            on.map((word) => word.charAt(0)),
          ),
    );
    assert.deepEqual(found, [':.', ...expected]);
  });
  await fc.assert(property, { numRuns: sampled(500) });
});

test('rich text: a fuzzed document: safe and balanced HTML', () => {
  const tokens = CONTRACT.match(/\\[a-z]+-?\d* ?|[^\\{}]+|./gs) ?? [];
  const odd = raw`" < \u55296? \bin3 \fs-9 \li99999999999 \itap-1 \cellx-5 \nestrow \deleted \objattph \shptxt \dibitmap \picscalex-1`;
  const pool = [...tokens, ...odd.split(' ')];
  for (let seed = 1; seed <= sampled(1_500); seed++) {
    const random = new SeededRandom(seed);
    const changed = [...tokens];
    for (let left = 1 + random.below(30); left > 0; left--)
      changed.splice(2 + random.below(changed.length - 2), random.below(3), pool[random.below(pool.length)] ?? '');
    const { html = '', remarks } = read(changed.join(''));
    assertSafeAndBalanced(html, `seed ${seed}`);
    assert.doesNotMatch(remarks.join(), /formatting/, `seed ${seed}`);
  }
});

test('rich text: repeated constructs: take linear time', () => {
  const units = [
    raw`\b a\b0 b`,
    raw`\cellx1 a\cell`,
    raw`a\cell\row`,
    raw`\itap9 a\par\itap0\par`,
    raw`\fldrslt `,
    raw`{\pict\pngblip 00}`,
  ];
  for (const unit of units)
    assertLinear(unit, (size) => {
      const item = itemOf({ values: { [RTF]: compressedRtf(document(`\\field ${unit.repeat(size / 40)}`)) } });
      return () => assert.ok(bodyOf(item, conversionWith(), { formats: true }));
    });
});
