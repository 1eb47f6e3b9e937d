import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { hostFiles } from '../config/cluster-files.ts';
import { sealSetting } from '../config/sealed-setting.ts';
import { listenOnLoopback } from '../http-client/testing/tunnel-proxy.ts';
import { machineClock } from '../process/machine.ts';
import { valuesOfProfile, withCurrentCredentials } from './credentials.ts';
import { openStore } from './open-store.ts';

const FIRST = { accessKeyId: 'first-id', secretAccessKey: 'first-secret', sessionToken: 'first/token==' };
const FILE =
  '[other]\naws_access_key_id=x\n\n[default]\n# renewed\nAWS_ACCESS_KEY_ID = next-id\naws_secret_access_key=next-secret\naws_session_token = next/token==\n';

function scratch(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-credentials-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** It accepts only the second token, as a signed header beside its key. */
async function bucketAfterExpiry(t: TestContext) {
  const server = createServer(({ headers }, response) => {
    const token = headers['x-amz-security-token'];
    const isSigned = /Credential=next-id\/.*x-amz-security-token/.test(headers.authorization ?? '');
    if (token === 'next/token==' && isSigned) response.writeHead(200, { etag: '"1"' }).end('bytes');
    else
      response.writeHead(400).end(`<Error><Code>ExpiredToken</Code><Message>${String(token)} is old</Message></Error>`);
  });
  return { to: 's3://mail', endpoint: `http://127.0.0.1:${await listenOnLoopback(t, server)}` };
}

test('credentials: a token expires: work can wait for the file to be renewed, and fails if there is none', async (t) => {
  const address = { ...(await bucketAfterExpiry(t)), ...FIRST };
  const message = /400 ExpiredToken \(… is old\)\. Renew/;
  await assert.rejects(openStore(address).get('a'), { code: 'archive-refused', message });
  const renewal = { file: join(scratch(t), 'credentials'), profile: 'default' };
  const store = openStore(address, machineClock, { renewal });
  await assert.rejects(store.get('a'), { code: 'archive-unreachable', message });
  writeFileSync(renewal.file, FILE);
  assert.deepEqual(await store.get('a'), Buffer.from('bytes'));
});

test('credentials: the register has new ones: an open store uses them, unless they belong to another place', async (t) => {
  const [place, dataFolder] = [await bucketAfterExpiry(t), scratch(t)];
  mkdirSync(dirname(hostFiles.heartbeatKey(dataFolder)), { recursive: true });
  writeFileSync(hostFiles.heartbeatKey(dataFolder), 'what all hosts have');
  const [sealedSecret, sealedToken] = ['next-secret', 'next/token=='].map((text) => sealSetting(dataFolder, text));
  const record = { ...place, accessKeyId: 'next-id', sealedSecret, sealedToken };
  const store = openStore({ ...place, ...FIRST }, machineClock, { renewal: { dataFolder } });
  writeFileSync(hostFiles.archive(dataFolder), JSON.stringify({ ...record, endpoint: 'https://other.example' }));
  await assert.rejects(store.get('a'), /ExpiredToken/);
  writeFileSync(hostFiles.archive(dataFolder), JSON.stringify(record));
  assert.deepEqual(await store.get('a'), Buffer.from('bytes'));
});

test('credentials file: as editors save it: gives the same; without the profile: says what is missing', (t) => {
  const [file, to] = [join(scratch(t), 'credentials'), 's3://mail'];
  const expected = { to, accessKeyId: 'next-id', secretAccessKey: 'next-secret', sessionToken: 'next/token==' };
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, `\uFEFF${FILE.replaceAll('\n', '\r\n')}`, encoding);
    assert.deepEqual(withCurrentCredentials({ to, ...FIRST }, { file, profile: 'default' }), expected);
  }
  assert.throws(() => withCurrentCredentials({ to }, { file, profile: 'other' }), /\[other\] lacks/);
  assert.throws(() => withCurrentCredentials({ to }, { file: `${file}.no`, profile: 'other' }), /ENOENT/);
});

test('credentials file: any text before the section: does not change its values', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), (text) => {
      assert.equal(valuesOfProfile(`${text}\n${FILE}`, 'default').get('aws_session_token'), 'next/token==');
    }),
  );
});
