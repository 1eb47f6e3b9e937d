/**
 * The archive's commands as they are typed, with the secret on standard input. A real S3 server is reached over TLS,
 * through a CONNECT proxy and a proxy that fails one request in ten.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { failingProxy } from '../support/failing-proxy.ts';
import { appendNumbers, range, signIn } from '../support/numbered-mail.ts';
import { runHoldfast } from '../support/program.ts';
import { Seaweed } from '../support/seaweed.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const skip = skipWithout(['weed']);

test('archive in a bucket that fails one request in ten: wrong credentials are refused, right ones restore, and no file has them', {
  skip,
}, async (t) => {
  const server = await Seaweed.started(t);
  const { to, accessKeyId, secretAccessKey } = server.address();
  const proxy = await failingProxy(t, server.endpoint, server.folder);
  const { endpoint } = proxy;
  const demo = await Demo.start({ users: 1, takeover: 'long', env: proxy.env });
  t.after(() => demo.stop());
  await demo.waitUntilHealthy();
  const client = await signIn(demo);
  await appendNumbers(client, range(1, 5), 1_000).finally(() => client.close());
  const mustEnd = async (code: number, words: readonly string[], secret = ''): Promise<string> => {
    const ended = await runHoldfast([...words, '--data', demo.folder], { input: `${secret}\n` });
    const said = ended.stderr + ended.stdout.toString();
    assert.equal(ended.code, code, said);
    assert.ok(!said.includes(secretAccessKey), said);
    return said;
  };

  const key = join(demo.folder, 'archive.key');
  const enable = ['Enable-Archive', to, key, '-Endpoint', endpoint, '-AccessKeyId', accessKeyId, '-SecretAccessKey'];
  assert.match(await mustEnd(1, enable, `${secretAccessKey}x`), /Check the secret access key/);
  assert.match(await mustEnd(1, enable.with(1, 's3://mistyped/archive'), secretAccessKey), /Create the bucket/);
  await mustEnd(0, enable, secretAccessKey);
  assert.match(
    await mustEnd(1, ['Set-Archive', '-SecretAccessKey'], `${secretAccessKey}x`),
    /cannot use it.*Check the secret/,
  );
  await mustEnd(0, ['Set-Archive', '-SecretAccessKey'], secretAccessKey);
  await waitFor(
    'there is a base',
    async () => /Status +: Healthy/.exec(await mustEnd(0, ['Get-Archive'])) ?? undefined,
  );
  await mustEnd(0, ['Test-Archive']);
  assert.match(await mustEnd(0, ['Search-AdminAuditLog', '-Format', 'List']), /-KeyFile …, .*-SecretAccessKey …/);

  const restore = ['restore', '--from', to, '--endpoint', endpoint, '--key', key, '--to', join(demo.folder, 'maildir')];
  const mailbox = ['--mailbox', demo.description.users[0]?.address ?? ''];
  const without = await runHoldfast(restore, { env: { AWS_ACCESS_KEY_ID: '', AWS_SECRET_ACCESS_KEY: '' } });
  assert.match(without.stderr, /AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY/);
  const env = { ...proxy.env, AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const restored = await runHoldfast([...restore, ...mailbox], { env });
  assert.match(restored.stderr + restored.stdout.toString(), /: 5 messages/);
  assert.ok(proxy.hasFailedInEveryWay());

  await demo.interrupt();
  for (const entry of readdirSync(demo.folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    assert.ok(!entry.isFile() || !readFileSync(path).includes(secretAccessKey), path);
  }
});
