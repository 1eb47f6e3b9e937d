import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { crc32 } from '../../base/checksum.ts';
import { isProblem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { sampled } from '../../base/testing/sample.ts';
import { type OutlookItem, subjectOf } from '../../mail/outlook/item.ts';
import { mimeMessageOf } from '../../mail/outlook/mime/message.ts';
import { named, propertySets } from '../../mail/outlook/properties.ts';
import { conversionWith, itemOf, rawProperty } from '../../mail/outlook/testing/items.ts';
import { nodeTypes, type PstFile } from './pst-file.ts';
import { type PstOptions, pstBytes, pstOf } from './testing/pst-writer.ts';
import { CATEGORIES, FORMATS, intricateNote, noise, note } from './testing/sample-items.ts';

const formats = Object.values(FORMATS);
const itemIds = (pst: PstFile) =>
  [...pst.database.nodes()].flatMap(({ id }) => ((id & 0x1f) === nodeTypes.item ? id : []));
const firstItem = (pst: PstFile) => pst.item(itemIds(pst)[0] ?? 0);
const digestOf = (item: OutlookItem) => crc32(mimeMessageOf(item, { addressOf: () => undefined, remark: assert.fail }));

/** The digest of each item, or undefined for one that is refused. Any error but a Problem fails the test. */
function readAll(bytes: Buffer, digest = digestOf): (number | undefined)[] {
  const orRefused = <T>(read: () => T): T | undefined => {
    try {
      return read();
    } catch (error) {
      if (isProblem(error) || (error instanceof assert.AssertionError && /is left out/.test(error.message)))
        return undefined;
      throw error;
    }
  };
  const pst = orRefused(() => pstOf(bytes));
  return pst === undefined ? [] : itemIds(pst).map((id) => orRefused(() => digest(pst.item(id))));
}

test('PST file: any properties in any variant: they are read as they were written', async () => {
  const text = fc.string({ unit: 'grapheme', maxLength: 3_000, size: 'max' });
  const bytes = fc.nat(30_000).map((size) => noise(size));
  const value = fc.oneof(
    text,
    bytes,
    fc.integer(),
    fc.boolean(),
    fc.date({ min: new Date(0), max: new Date(4e12), noInvalidDate: true }),
    fc.array(text, { minLength: 2, maxLength: 3 }),
    fc.array(fc.integer(), { minLength: 2 }),
  );
  const key = fc.oneof(
    fc.integer({ min: 1, max: 0x7fff }),
    fc.oneof(fc.nat(), fc.stringMatching(/^[a-z]{1,9}$/)).map((name) => named(propertySets.task, name)),
  );
  const entries = fc.uniqueArray(fc.tuple(key, value), { selector: ([each]) => each });
  await fc.assert(
    fc.property(fc.constantFrom(...formats), entries, (format, all) => {
      const { properties } = firstItem(
        pstOf(pstBytes([{ name: 'a', items: [{ values: Object.fromEntries(all) }] }], format)),
      );
      for (const [each, given] of all) {
        const expected = rawProperty(given);
        const found = properties.raw(each);
        assert.deepEqual(
          {
            ...found,
            values: found?.values.map((one, at) => (typeof given === 'boolean' ? one.subarray(at, 1) : one)),
          },
          expected,
        );
      }
    }),
    { numRuns: sampled(100), seed: 78 },
  );
});

test('PST file: lists, heaps and data of several blocks and levels: the item is whole', () => {
  const many = Object.fromEntries(Array.from({ length: 900 }, (_, index) => [0x4000 + index, `value ${index}`]));
  for (const format of formats) {
    const large = note('large', many, {
      attachments: [{ content: noise(format === FORMATS.unicode ? 8_400_000 : 200_000) }],
    });
    const items = [intricateNote(), large];
    const pst = pstOf(pstBytes([{ name: 'a', items }], format));
    const read = itemIds(pst).map((id) => pst.item(id));
    assert.deepEqual(read.map(digestOf), items.map(itemOf).map(digestOf));
    assert.deepEqual(read[0]?.properties.texts(CATEGORIES), ['Red', 'Große Kunden']);
    assert.deepEqual([read[1]?.properties.text(0x4000 + 899), pst.database.damage], ['value 899', undefined]);
  }
});

const NOTES = Array.from({ length: 40 }, (_, index) =>
  note(`note ${index}`, {}, { attachments: [{ content: noise(index * 50) }] }),
);
const DIGESTS = NOTES.map(itemOf).map(digestOf);

test('PST file: one flipped bit anywhere: no item changes, and at most one is refused', () => {
  const random = new SeededRandom(1);
  let refused = 0;
  for (const format of formats) {
    const bytes = pstBytes([{ name: 'a', items: NOTES }], format);
    for (let run = 0; run < sampled(30); run++) {
      // Half of the flips hit the indexes, which are at the end.
      const [at, bit] = [
        bytes.length - 1 - random.below(run % 2 === 0 ? 12_000 : bytes.length - 0x5000),
        1 << random.below(8),
      ];
      const flipped = Buffer.from(bytes);
      flipped[at] = (flipped[at] as number) ^ bit;
      const pst = pstOf(flipped);
      const found = readAll(flipped);
      assert.ok(
        found.every((digest) => digest === undefined || DIGESTS.includes(digest)),
        `byte ${at}`,
      );
      const lostWithPage = itemIds(pst).length < NOTES.length && pst.database.damage !== undefined;
      assert.ok(lostWithPage || found.filter(Boolean).length >= NOTES.length - 1, `byte ${at}`);
      refused += Number(found.includes(undefined));
    }
  }
  assert.ok(refused > 0);
});

test('PST file: the top of its node index and all of its block index are cut off: every item is found', () => {
  for (const format of formats) {
    const bytes = pstBytes(
      [{ name: 'a', items: [...NOTES, ...Array.from({ length: 100 }, () => note('more'))] }],
      format,
    );
    const cut = bytes.subarray(0, pstOf(bytes).database.header.nodeIndex.offset);
    assert.deepEqual(readAll(cut).slice(0, NOTES.length), DIGESTS);
    assert.match(pstOf(cut).database.damage ?? '', /^it has only \d+ of its \d+ bytes$/);
  }
});

test('PST file: a damaged or foreign header: the reason is given', () => {
  const changed = (at: number, byte: number) => pstBytes([{ name: 'a', items: NOTES }]).fill(byte, at, at + 1);
  assert.equal(pstOf(changed(300, 1)).database.damage, 'its header has a wrong checksum');
  assert.deepEqual(readAll(changed(225, 0xff)), DIGESTS);
  assert.throws(() => pstOf(changed(10, 99)), /unknown format version 99/);
  assert.throws(() => pstOf(changed(513, 0x10)), /Windows Information Protection/);
  assert.throws(() => pstOf(Buffer.from('!BDN')), /does not begin like an Outlook data file/);
});

test('PST file: index pages that point to themselves: the walk ends, and the items are found', () => {
  const tamper: PstOptions['tamper'] = (page, { id, offset }, kind) => {
    if (kind !== 'page' || page[491] === 0) return;
    for (let at = 0; at < 480; at += 24)
      page.fill(Buffer.from(BigUint64Array.of(BigInt(id), BigInt(offset)).buffer), at + 8, at + 24);
  };
  assert.deepEqual(readAll(pstBytes([{ name: 'a', items: NOTES }], { tamper })), DIGESTS);
});

test('PST file: a message that is attached to itself: one chain is cut, and many are refused', () => {
  const looping = (count: number): OutlookItem => {
    const item = note(
      'loop',
      { 125: `\0${'.'.repeat(100_000)}` },
      { attachments: Array.from({ length: count }, () => ({ item: note('inner') })) },
    );
    const lists: number[] = [];
    const plain = pstOf(pstBytes([{ name: 'a', items: [item] }]));
    const { dataBlock, subnodeBlock } = plain.database.node(itemIds(plain)[0] ?? 0) ?? assert.fail();
    const tamper: PstOptions['tamper'] = (block, { id }, kind) => {
      // The list of an attachment has one subnode: the attached item.
      if (kind !== 'internal' || ((block[8] ?? 0) & 0x1f) !== nodeTypes.item) return;
      Buffer.from(BigUint64Array.of(BigInt(dataBlock), BigInt(subnodeBlock)).buffer).copy(block, 16);
      lists.push(id);
    };
    const pst = pstOf(pstBytes([{ name: 'a', items: [item] }], { tamper }));
    assert.equal(lists.length, count);
    return firstItem(pst);
  };
  const conversion = conversionWith();
  assert.equal(
    mimeMessageOf(looping(1), conversion)
      .toString()
      .match(/^Subject: loop/gm)?.length,
    21,
  );
  assert.deepEqual(conversion.remarks, ['its attachment loop is left out: it is inside more than 20 other messages']);
  assert.throws(() => mimeMessageOf(looping(5), conversionWith()), { code: 'TooLarge' });
});

test('PST file: fuzzed blocks and pages with valid checksums: an item is read or refused', () => {
  let refused = 0;
  for (let seed = 1; seed <= sampled(500); seed++) {
    const random = new SeededRandom(seed);
    const tamper: PstOptions['tamper'] = (bytes) => {
      // Headers and maps are at the two ends.
      const at =
        [random.below(40), bytes.length - 1 - random.below(30), random.below(bytes.length)][random.below(3)] ?? 0;
      if (random.below(8) === 0) bytes[at] = [0, 1, 0xff, random.below(256)][random.below(4)] ?? 0;
    };
    const bytes = pstBytes([{ name: 'a', items: [intricateNote(0.01), note('b')] }], { ...formats[seed % 4], tamper });
    const digest = (item: OutlookItem) =>
      digestOf(item) + subjectOf(item.properties).length + item.properties.texts(CATEGORIES).length;
    assert.doesNotThrow(() => {
      refused += Number(readAll(bytes, digest).includes(undefined));
    }, `seed ${seed}`);
  }
  assert.ok(refused > sampled(100), `${refused}`);
});
