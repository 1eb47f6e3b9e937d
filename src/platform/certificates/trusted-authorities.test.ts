import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { promisify } from 'node:util';
import { listenOnLoopback } from '../http-client/testing/tunnel-proxy.ts';
import { createAuthority, issueCertificate } from './certificates.ts';

/** Node reads the machine's authorities once, so this needs a process of its own. It prints which servers it trusts. */
const CLIENT = `
import tls from 'node:tls';
const store = await import(${JSON.stringify(import.meta.resolve('./trusted-authorities.ts'))});
const { ports, ca } = JSON.parse(process.argv[1]);
const trusted = (options) => Promise.all(ports.map((port) => new Promise((resolve) => {
  const socket = tls.connect({ host: '127.0.0.1', port, ...options }, () => resolve(socket.destroy() && 1));
  socket.on('error', () => resolve(0));
}))).then((each) => each.join(''));
const byContext = await trusted({ secureContext: store.trustedAuthorities() });
store.trustAuthoritiesByDefault();
console.log(byContext, await trusted({}), await trusted({ ca }));
`;

test("trust store: the machine's file and folder, and NODE_EXTRA_CA_CERTS: count, but not for a pinned connection", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-trust-'));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'certs'));
  const ports: number[] = [];
  let ca = '';
  for (const file of ['bundle.pem', 'certs/firm.pem', 'extra.pem', 'cluster.pem']) {
    const request = { name: '127.0.0.1', role: 'clients', alternativeNames: [] } as const;
    const issued = await issueCertificate(await createAuthority(file, file, Date.now()), request, Date.now());
    ca = issued.ca;
    writeFileSync(join(folder, file), ca);
    const server = createServer({ cert: issued.certificate, key: issued.key }, (socket) =>
      socket.on('error', () => undefined),
    );
    ports.push(await listenOnLoopback(t, server));
  }
  const env = { SSL_CERT_FILE: 'bundle.pem', SSL_CERT_DIR: 'certs', NODE_EXTRA_CA_CERTS: 'extra.pem' };
  const words = ['--input-type=module', '--eval', CLIENT, JSON.stringify({ ports, ca })];
  const { stdout } = await promisify(execFile)(process.execPath, words, { cwd: folder, env });
  // macOS keeps its authorities in the keychain.
  assert.equal(stdout, process.platform === 'darwin' ? '0010 0010 0001\n' : '1110 1110 0001\n');
});
