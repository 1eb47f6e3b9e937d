import 'reflect-metadata';
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as x509 from '@peculiar/x509';
import { listenOnLoopback } from '../http-client/testing/tunnel-proxy.ts';
import { webRequest } from '../http-client/web-request.ts';
import { reportCertificate } from './certificate-report.ts';
import { createAuthority, provenKey, requestKey } from './certificates.ts';
import { whyClientsReject, whyUnusable } from './client-certificate.ts';
import { type Identity, writeIdentity } from './identity.ts';
import { trustedAuthorities } from './trusted-authorities.ts';

const LONG_NAME = `${'a'.repeat(63)}.example.test`;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };

/** As Let's Encrypt's profile tlsserver has it: no subject, no key identifier, and the names critical. */
async function withoutSubject(): Promise<Identity> {
  const authority = await createAuthority('test', crypto.randomUUID(), Date.now());
  const { key, proof } = await requestKey([LONG_NAME]);
  assert.equal(new x509.Pkcs10CertificateRequest(proof).subject, '');
  const names = [{ type: 'dns', value: LONG_NAME } as const, { type: 'ip', value: '127.0.0.1' } as const];
  const authorityKey = x509.PemConverter.decodeFirst(authority.key);
  const certificate = await x509.X509CertificateGenerator.create({
    issuer: new x509.X509Certificate(authority.certificate).subject,
    notBefore: new Date(0),
    notAfter: new Date(Date.now() + 45 * 86_400_000),
    signingAlgorithm: ALGORITHM,
    publicKey: (await provenKey(proof)).publicKey,
    signingKey: await crypto.subtle.importKey('pkcs8', authorityKey, ALGORITHM, false, ['sign']),
    extensions: [new x509.SubjectAlternativeNameExtension(names, true)],
  });
  return { certificate: `${certificate.toString('pem')}\n${authority.certificate}`, key, ca: authority.certificate };
}

test('certificate: its subject is empty: it is shown to clients, and reported as valid with its names', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-subject-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeIdentity(folder, await withoutSubject());
  const report = reportCertificate(
    folder,
    'clients',
    (each) => whyUnusable(each) ?? whyClientsReject(each, Date.now()),
  );
  assert.deepEqual([report.fault, report.subject, report.names], [null, '', [LONG_NAME, '127.0.0.1']]);
});

test("certificate: another server's subject is empty: it is accepted by its names", async (t) => {
  const { certificate: cert, key, ca } = await withoutSubject();
  trustedAuthorities().context.addCACert(ca);
  const port = await listenOnLoopback(
    t,
    https.createServer({ cert, key }, (_request, response) => response.end()),
  );
  const request = { url: `https://127.0.0.1:${port}`, method: 'GET', timeoutMs: 60_000, maxResponseBytes: 0 } as const;
  assert.equal((await webRequest(request, {})).status, 200);
});
