import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../base/assert.ts';
import { crc32 } from '../../base/checksum.ts';
import { Problem } from '../../base/problem.ts';
import { makeMailbox, makeWorld, newDelivery, newMessage } from '../../store/testing/store-world.ts';
import { PackCheck } from './pack-check.ts';

const ADA = 'ada@example.test';

function check(pack: Buffer): void {
  const checked = new PackCheck('a pack');
  checked.add(pack);
  checked.finish();
}

test('pack check: a large message has not come to its end: that is no damage, and a pack that was cut is', async () => {
  const { store, device, database } = makeWorld();
  await makeMailbox(store, ADA);
  const { bytes } = newMessage('x'.repeat(500_000));
  const read = async (offset: number, length: number): Promise<Buffer> => {
    if (offset > length) throw new Problem('ChannelClosed', 'The hub is gone');
    return bytes.subarray(offset, offset + length);
  };
  const remote = { sizeBytes: bytes.length, crc32: crc32(bytes), read };
  await assert.rejects(store.deliver(newDelivery(1, [ADA], { remote })), { code: 'ChannelClosed' });
  const { pack, length } = present(
    device.list().find((each) => each.pack === database.tally.longPack),
    'It has begun',
  );
  check(device.read(pack, 0, length));
  assert.throws(() => check(device.read(pack, 0, length - 1)), { code: 'BackupSourceDamaged' });
});
