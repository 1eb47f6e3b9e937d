import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { isProblem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { MemoryStore } from '../../replication/archive/testing/memory-store.ts';
import { PROBE_LISTED_MS } from './limits.ts';
import { prepareStore, probeStore, type StoreAddress } from './open-store.ts';
import { placeOf } from './store-address.ts';

const BUCKET = { to: 's3://mail', accessKeyId: 'id', secretAccessKey: 'SECRET' };

test('store address: typed loosely: is understood', () => {
  const typed = { to: ' S3://mail//a/b/ ', region: '', accessKeyId: ' id\n', secretAccessKey: '\tSECRET ' };
  const url = 'https://mail.s3.us-east-1.amazonaws.com';
  const access = { url, region: 'us-east-1', accessKeyId: 'id', secretAccessKey: 'SECRET' };
  assert.deepEqual(placeOf(typed), { kind: 's3', location: 's3://mail/a/b', prefix: 'a/b/', access });
  assert.deepEqual(placeOf({ to: '/mnt//archive/', endpoint: '' }), { kind: 'folder', location: '/mnt/archive' });
});

test("store address: with an endpoint or a dot: the bucket is in the path, else in Amazon's host name", () => {
  const cases: [Partial<StoreAddress>, string][] = [
    [{ region: 'eu-central-1' }, 'https://mail.s3.eu-central-1.amazonaws.com'],
    [{ region: 'cn-north-1' }, 'https://mail.s3.cn-north-1.amazonaws.com.cn'],
    [{ to: 's3://mail.example' }, 'https://s3.us-east-1.amazonaws.com/mail.example'],
    [{ endpoint: 'store.example:9000' }, 'https://store.example:9000/mail'],
    [{ endpoint: 'HTTP://[::1]:9000/s3/' }, 'http://[::1]:9000/s3/mail'],
  ];
  for (const [address, url] of cases)
    assert.partialDeepStrictEqual(placeOf({ ...BUCKET, ...address }), { access: { url } });
});

test('store address: wrong in one way or another: the message says how, and has no secret', () => {
  const cases: [Partial<StoreAddress>, RegExp][] = [
    [{ to: 'archive' }, /neither/],
    [{ to: '' }, /neither/],
    [{ to: 'https://id:SECRET@store.example/mail' }, /as the endpoint/],
    [{ to: '/mnt/archive' }, /a folder has no/],
    [{ to: 's3://' }, /bucket name/],
    [{ to: 's3://store.example:9000/mail' }, /bucket name/],
    [{ to: 's3://id:SECRET/x@mail' }, /credentials in it/],
    [{ to: 's3://mail/../other' }, /its path/],
    [{ to: 's3://mail/a\nb' }, /control character/],
    [{ endpoint: 'https://id:SECRET@store.example' }, /credentials in it/],
    [{ endpoint: 'ftp://store.example' }, /the endpoint is not/],
    [{ region: 'example.com/' }, /the region/],
    [{ accessKeyId: ' ' }, /needs its access key ID/],
    [{ secretAccessKey: undefined }, /needs its secret/],
    [{ secretAccessKey: 'SECRET\nSECRET' }, /line break/],
  ];
  for (const [address, message] of cases)
    assert.throws(
      () => placeOf({ ...BUCKET, ...address }),
      (error) => isProblem(error, 'archive-address') && message.test(error.message) && !/SECRET/.test(error.message),
    );
});

test('prepare store: a new folder is made and left without objects; a file in its place is refused', async (t) => {
  const parent = await mkdtemp(join(tmpdir(), 'holdfast-archive-'));
  t.after(() => rm(parent, { recursive: true }));
  const to = join(parent, 'new/archive');
  await prepareStore({ to });
  await prepareStore({ to });
  assert.deepEqual(await readdir(to, { recursive: true }), ['.unfinished']);
  await writeFile(join(parent, 'file'), '');
  await assert.rejects(prepareStore({ to: join(parent, 'file') }), {
    code: 'archive-refused',
    message: /path is a file/,
  });
});

test('prepare store: a store that lists late: is waited for, within a bound', async () => {
  const clock = new ManualClock();
  const store = Object.assign(new MemoryStore(clock), { listsLateMs: PROBE_LISTED_MS });
  await Promise.all([probeStore(store, clock), clock.advance(PROBE_LISTED_MS)]);
  store.listsLateMs++;
  await Promise.all([assert.rejects(probeStore(store, clock), /does not list/), clock.advance(PROBE_LISTED_MS)]);
  assert.equal(store.objects.size, 0);
});
