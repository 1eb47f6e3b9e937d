import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinTokenId, openAuthority, sealAuthority } from './sealed-authority.ts';

test('sealed authority: only the secret opens it, and its hash does not', () => {
  const secret = Buffer.from('0123456789abcdef');
  const sealed = sealAuthority(secret, 'the key');
  assert.equal(openAuthority(secret, sealed), 'the key');
  const id = Buffer.from(joinTokenId(secret), 'hex');
  for (const wrong of [id, id.subarray(0, 16), Buffer.alloc(16)]) assert.equal(openAuthority(wrong, sealed), undefined);
  assert.equal(openAuthority(secret, ''), undefined);
  assert.equal(
    openAuthority(
      secret,
      sealed.replace(/^./, (first) => (first === 'A' ? 'B' : 'A')),
    ),
    undefined,
  );
});
