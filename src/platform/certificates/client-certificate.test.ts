import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../cluster/testing/manual-clock.ts';
import { reportCertificate } from './certificate-report.ts';
import { createAuthority, issueCertificate } from './certificates.ts';
import { readClientCertificate, watchClientCertificate, whyClientsReject, whyUnusable } from './client-certificate.ts';
import { type Identity, writeIdentity } from './identity.ts';

const YEAR_MS = 365 * 24 * 3_600_000;
const LOOK_MS = 5_000;
const root = mkdtempSync(join(tmpdir(), 'holdfast-client-certificate-'));
after(() => rmSync(root, { recursive: true }));
const clock = new ManualClock();
const authority = await createAuthority('demo', 'a'.repeat(32), clock.wallMs());
const issue = (): Promise<Identity> =>
  issueCertificate(authority, { name: 'mail.example.test', role: 'clients', alternativeNames: [] }, clock.wallMs());
const [first, second] = [await issue(), await issue()];

const derOf = (key: string): string =>
  createPrivateKey(key).export({ type: 'pkcs8', format: 'der' }).toString('latin1');
const withPassword = (key: string): string =>
  createPrivateKey(key)
    .export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' })
    .toString();

test('certificate for clients: as programs and people write it: taken, or refused with what is wrong', () => {
  const chain = `${first.certificate}\n${authority.certificate}`;
  for (const certificate of [
    first.certificate,
    chain,
    `Certificate:\n    Data:\n${chain}`,
    chain.replaceAll('\n', '\r\n'),
  ])
    assert.equal(whyUnusable({ ...first, certificate }), undefined);
  const der = new X509Certificate(first.certificate).raw.toString('latin1');
  for (const [faulty, words] of [
    [{ ...first, key: second.key }, /^key\.pem is not the key of the certificate/],
    [{ ...first, certificate: der }, /openssl x509 -inform der/],
    [{ ...first, certificate: '' }, /has no certificate/],
    [
      { ...first, certificate: `${authority.certificate}\n${first.certificate}` },
      /wrong order. Put the server's own first/,
    ],
    [{ ...first, certificate: `${first.certificate}\n${second.certificate}` }, /one does not belong there/],
    [{ ...first, key: first.certificate }, /cannot be read/],
    [{ ...first, key: derOf(first.key) }, /openssl pkey -inform der/],
    [{ ...first, key: withPassword(first.key) }, /is protected by a passphrase.* Remove it: openssl pkey -in/],
  ] as const)
    assert.match(whyUnusable(faulty) ?? 'taken', words);
  assert.match(whyClientsReject(first, clock.wallMs() + 50 * YEAR_MS) ?? '', /^it expired on 20\d\d-/);
  assert.equal(whyClientsReject(first, clock.wallMs()), undefined);
  assert.match(whyClientsReject(authority, clock.wallMs()) ?? '', /^it names no server/);
});

test('certificate for clients: renewed while it runs: shown when key and certificate fit together, and never before', async () => {
  const folder = join(root, 'renewed');
  writeIdentity(folder, first);
  const shown: Identity[] = [];
  const place = { folder, clock, logger: silentLogger };
  const watch = watchClientCertificate({
    ...place,
    shown: readClientCertificate(place),
    onRenewed: (identity) => shown.push(identity),
  });
  await clock.run(3 * LOOK_MS);
  writeFileSync(join(folder, 'key.pem'), second.key);
  await clock.run(3 * LOOK_MS);
  assert.deepEqual(shown, []);
  writeFileSync(join(folder, 'cert.pem'), second.certificate);
  await clock.run(3 * LOOK_MS);
  rmSync(join(folder, 'cert.pem'));
  await clock.run(3 * LOOK_MS);
  assert.deepEqual(
    shown.map(({ certificate }) => certificate),
    [second.certificate],
  );
  writeIdentity(folder, first);
  await clock.run(3 * LOOK_MS);
  assert.equal(shown.length, 2, 'the one before, put back');
  watch.stop();
});

test('certificate for clients: what was put there is wrong, and the process starts again: the one before is shown, and the report says why', async () => {
  const folder = join(root, 'restarted');
  const place = { folder, clock, logger: silentLogger };
  const begin = (): string => readClientCertificate(place).certificate;
  const expired = await issueCertificate(
    authority,
    { name: 'mail.example.test', role: 'clients', alternativeNames: [] },
    clock.wallMs() - 50 * YEAR_MS,
  );
  const wrong: readonly (readonly [Identity, RegExp])[] = [
    [
      { ...second, certificate: new X509Certificate(second.certificate).raw.toString('latin1') },
      /^cert\.pem has no cert/,
    ],
    [{ ...second, key: first.key }, /^key\.pem is not the key/],
    [{ ...second, key: derOf(second.key) }, /^key\.pem has no key in PEM form/],
    [expired, /^it expired on/],
  ];
  writeIdentity(folder, wrong[0]?.[0] ?? first);
  assert.throws(begin, { code: 'CertificateUnusable' }, 'there is none before it');
  writeIdentity(folder, first);
  assert.equal(begin(), first.certificate);
  for (const [identity, words] of wrong) {
    writeIdentity(folder, identity);
    assert.equal(begin(), first.certificate);
    const { fault } = reportCertificate(
      folder,
      'clients',
      (found) => whyUnusable(found) ?? whyClientsReject(found, clock.wallMs()),
    );
    assert.match(fault ?? '', words);
  }
  rmSync(join(folder, 'key.pem'));
  assert.equal(begin(), first.certificate);
  writeIdentity(folder, second);
  assert.equal(begin(), second.certificate);
});

test('certificate for clients: one that names no server: takes the place of its like, and not of a good one', async () => {
  const nameless = { ...first, ...authority };
  const renewed = { ...first, ...(await createAuthority('demo', 'a'.repeat(32), clock.wallMs())) };
  const folder = join(root, 'nameless');
  writeIdentity(folder, renewed);
  for (const shown of [first, nameless]) {
    const taken: Identity[] = [];
    const watch = watchClientCertificate({
      folder,
      clock,
      logger: silentLogger,
      shown,
      onRenewed: (each) => taken.push(each),
    });
    await clock.run(3 * LOOK_MS);
    watch.stop();
    assert.equal(taken.length, shown === nameless ? 1 : 0);
  }
});
