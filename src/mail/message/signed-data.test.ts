import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { piecesOf, wholeOf } from '../../base/pieces.ts';
import { opaqueSignature } from '../testing/opaque-signature.ts';
import { signedContent } from './signed-data.ts';

const noTurn = async (): Promise<void> => undefined;

async function unwrap(bytes: Buffer): Promise<Buffer | undefined> {
  const content = await signedContent(piecesOf(bytes), noTurn);
  return content && (await wholeOf(content, noTurn));
}

test('signed data: content of any size, whole or in chunks: is returned unchanged', async () => {
  const chunkBytes = fc.option(fc.integer({ min: 50, max: 70_000 }), { nil: undefined });
  await fc.assert(
    fc.property(fc.nat(200_000), chunkBytes, async (size, chunk) => {
      const content = Buffer.alloc(size, 'Signed text\0\0\x04');
      assert.deepEqual(await unwrap(opaqueSignature(content, chunk)), content);
    }),
    { numRuns: 40 },
  );
});

test('signed data: encrypted data, or an end within the content: has no content', async () => {
  const signed = opaqueSignature(Buffer.from('Text'), 2);
  const enveloped = Buffer.from(signed.toString('hex').replace('0d010702', '0d010703'), 'hex');
  assert.equal(await unwrap(enveloped), undefined);
  for (let end = 0; end <= signed.indexOf('xt') + 2; end++)
    assert.equal(await unwrap(signed.subarray(0, end)), undefined);
});

test('signed data: any damaged byte: never throws', async () => {
  await fc.assert(
    fc.property(fc.nat(), fc.nat(255), fc.constantFrom(undefined, 3), async (position, value, chunk) => {
      const signed = opaqueSignature(Buffer.from('Some text'), chunk);
      signed[position % signed.length] = value;
      assert.ok(((await unwrap(signed))?.length ?? 0) < signed.length);
    }),
    { numRuns: 1_000 },
  );
});
