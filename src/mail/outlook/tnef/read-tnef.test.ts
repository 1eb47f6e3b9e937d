import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { runToEnd } from '../../../base/async/turns.ts';
import { SAMPLE_STEP, sampled } from '../../../base/testing/sample.ts';
import { assertLinear } from '../../testing/linear.ts';
import { classOf, fileNameOf, type OutlookItem, subjectOf } from '../item.ts';
import { tnefLimits } from '../limits.ts';
import { personKeys, personOf } from '../people.ts';
import { named, type Properties, propertySets } from '../properties.ts';
import { conversionWith, type PlainItem, propertiesOf, type Values } from '../testing/items.ts';
import { ATTACHMENT_START, attribute, fileOf, numbers, objectProperty, streamOf, tnefOf } from '../testing/tnef.ts';
import { attributeIds as ids } from './attributes.ts';
import { TnefBudget } from './budget.ts';
import { readTnef, type Tnef } from './read-tnef.ts';

function read(stream: Buffer): Tnef {
  return runToEnd(readTnef(stream, new TnefBudget())) ?? assert.fail('It is no TNEF stream');
}

/** Only those whose content can be read. */
function filesOf(item: OutlookItem): string[] {
  return item.attachments().flatMap((each) => {
    try {
      return `${fileNameOf(each)}=${String(each.content())}`;
    } catch (error) {
      assert.equal((error as { code?: string }).code, 'SourceDamaged');
      return [];
    }
  });
}

const bytes = fc.uint8Array({ maxLength: 9 }).map((array) => Buffer.from(array));
const text = fc.string({ unit: fc.constantFrom('a', 'ü', '東', '😀') });
const KEYS = [
  0x0037,
  0x3707,
  0x6001,
  named(propertySets.common, 0x8501),
  named(propertySets.publicStrings, 'Schlüssel'),
];
const value = fc.oneof(
  text,
  fc.integer(),
  fc.boolean(),
  bytes,
  fc.array(text),
  fc.array(fc.integer()),
  fc.constant(new Date(1e12)),
);
const values = fc.dictionary(fc.constantFrom(...KEYS.map(String)), value);
const { item: items } = fc.letrec<{ item: PlainItem }>((tie) => ({
  item: fc.record({
    values,
    recipients: fc.array(values, { maxLength: 2 }),
    attachments: fc.array(
      fc.oneof({ maxDepth: 2 }, fc.record({ values, content: bytes }), fc.record({ values, item: tie('item') })),
      { maxLength: 3 },
    ),
  }),
}));

function assertSame(item: OutlookItem | undefined, given: PlainItem): void {
  const all = (from: Properties | undefined) =>
    KEYS.map((key) => [from?.texts(key), from?.number(key), from?.timeMs(key), from?.bytesList(key)]);
  const expected = (from: Values = {}) => all(propertiesOf(from));
  assert.deepEqual(all(item?.properties), expected(given.values));
  assert.deepEqual(item?.recipients().map(all), given.recipients?.map(expected));
  assert.equal(item?.attachments().length, given.attachments?.length);
  for (const [index, each] of (given.attachments ?? []).entries()) {
    const attachment = item?.attachments()[index];
    assert.deepEqual([all(attachment?.properties), attachment?.content()], [expected(each.values), each.content]);
    if (each.item) assertSame(attachment?.item(), each.item);
  }
}

test('TNEF: any item: is read as it was written', async () => {
  const property = fc.property(items, (given) => {
    const { item, isComplete } = read(Buffer.concat([tnefOf(given), Buffer.from('\r\n')]));
    assert.ok(isComplete);
    assertSame(item, given);
  });
  await fc.assert(property, { numRuns: sampled(300) });
});

test('TNEF: old attributes in a code page: become properties', () => {
  const [name, address] = ['\xcf\xb8\xf2\xf0\0\0', 'SMTP:petr@a.test\0'];
  const head = Buffer.from(Uint16Array.of(4, 0, name.length, address.length).buffer);
  const wrongChecksum = attribute(ids.messageClass, 'IPM.Microsoft Schedule.MtgReq');
  const stream = streamOf(
    [
      wrongChecksum.fill(0, wrongChecksum.length - 2),
      attribute(ids.subject, '\xe4\xe0'),
      attribute(ids.from, Buffer.concat([head, Buffer.from(name + address, 'latin1')])),
      attribute(ids.start, Buffer.from(Uint16Array.of(2027, 2, 3, 9, 30, 0, 3).buffer)),
      attribute(ids.priority, Buffer.of(1, 0)),
      ATTACHMENT_START,
      attribute(ids.fileName, '\xe4\xe0.TXT'),
      attribute(ids.fileData, Buffer.from('text')),
    ],
    1251,
  );
  const { item, isComplete } = read(stream);
  const { properties } = item;
  assert.deepEqual(
    [isComplete, classOf(item), subjectOf(properties), properties.timeMs(0x60), properties.number(0x17), filesOf(item)],
    [true, 'IPM.Schedule.Meeting.Request', 'да', Date.UTC(2027, 1, 3, 9, 30), 2, ['да.TXT=text']],
  );
  assert.deepEqual(personOf(properties, personKeys.sender, conversionWith()), {
    name: 'Пётр',
    address: 'petr@a.test',
    x500Name: undefined,
  });
});

test('TNEF: an OLE object: gives its storage without the id of its interface', () => {
  const data = objectProperty('0000000b-0000-0000-c000-000000000046', Buffer.from('storage'));
  assert.deepEqual(
    filesOf(read(tnefOf({ values: {}, attachments: [fileOf('Sheet', 'wrapped', { 14081: data })] })).item),
    ['Sheet=storage'],
  );
});

const NAMES = ['one', 'two', 'three'];
const THREE_FILES = tnefOf({
  values: { 55: 'Subject' },
  attachments: NAMES.map((name) => fileOf(name, `content of ${name}`)),
});

test('TNEF: truncated or changed anywhere: no file has wrong content, and a lost one is noticed', () => {
  const contents = NAMES.map((name) => `content of ${name}`);
  const contentsIn = ({ item }: Tnef) =>
    filesOf(item)
      .map((file) => file.split('=')[1] ?? '')
      .filter((each) => each !== 'undefined');
  for (let at = 6; at < THREE_FILES.length; at++) {
    const whole = contents.filter((content) => THREE_FILES.indexOf(content) + content.length + 2 <= at);
    assert.deepEqual(contentsIn(read(THREE_FILES.subarray(0, at))), whole, `cut at ${at}`);
    for (let bit = at % SAMPLE_STEP; bit < 8; bit += SAMPLE_STEP) {
      const changed = Buffer.from(THREE_FILES);
      changed[at] = (changed[at] ?? 0) ^ (1 << bit);
      const tnef = read(changed);
      const found = contentsIn(tnef);
      assert.ok(found.every((content) => contents.includes(content)) && found.length >= 2, `bit ${bit} at ${at}`);
      assert.ok(found.length === 3 || !tnef.isComplete, `bit ${bit} at ${at}`);
    }
  }
});

test('TNEF: beyond a limit: it says whether files may be hidden', () => {
  const nested = (depth: number): PlainItem => ({
    values: {},
    attachments: depth === 0 ? [] : [{ item: nested(depth - 1) }],
  });
  const inflated = Buffer.concat([numbers(12, tnefLimits.bodyBytes + 1), Buffer.from('LZFu'), numbers(0)]);
  const cases = [
    [tnefOf(nested(tnefLimits.itemDepth)), true, false],
    [tnefOf(nested(tnefLimits.itemDepth + 1)), false, true],
    [streamOf(Array(tnefLimits.attachments + 1).fill(ATTACHMENT_START)), false, true],
    [
      streamOf([attribute(ids.recipients, Buffer.concat([numbers(2 ** 32 - 1), Buffer.alloc(4 * tnefLimits.values)]))]),
      false,
      true,
    ],
    [tnefOf({ values: { 4105: inflated } }), false, false],
  ] as const;
  for (const [index, [stream, ...expected]] of cases.entries()) {
    const { isComplete, mayHideFiles } = read(stream);
    assert.deepEqual([isComplete, mayHideFiles], expected, `case ${index}`);
  }
});

test('TNEF: heads that reach beyond the end or have a wrong checksum: take linear time', () => {
  for (const length of [2 ** 31, 30_000])
    assertLinear(String(length), (size) => {
      const unit = Buffer.concat([Buffer.of(1), numbers(ids.subject, length), Buffer.alloc(60, 1), ATTACHMENT_START]);
      const stream = streamOf(Array(size / 100).fill(unit));
      return () => read(stream);
    });
});
