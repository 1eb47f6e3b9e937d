/** Counts the quorum reads and the TLS handshakes between hosts in all processes of a cluster. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Runs in each process before the program. Only connections between hosts bring their own secure context. */
const preloadFor = (path: string): string => `
  const note = (kind) => require('node:fs').appendFileSync(${JSON.stringify(path)}, kind);
  require('node:diagnostics_channel').subscribe('holdfast:quorum-read', () => note('r'));
  const tls = require('node:tls');
  const { connect } = tls;
  tls.connect = (...given) => (given[0].secureContext && note('h'), connect(...given));
  require('node:module').syncBuiltinESMExports();`;

export class ClusterCosts {
  /** The environment to start the cluster with. */
  readonly env: NodeJS.ProcessEnv;
  readonly #folder = mkdtempSync(join(tmpdir(), 'holdfast-costs-'));
  readonly #path = join(this.#folder, 'events');

  constructor() {
    const preload = join(this.#folder, 'preload.cjs');
    writeFileSync(preload, preloadFor(this.#path));
    this.env = { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require ${preload}` };
  }

  async of(work: () => Promise<unknown>): Promise<{ readonly reads: number; readonly handshakes: number }> {
    writeFileSync(this.#path, '');
    await work();
    const events = readFileSync(this.#path, 'utf8');
    return { reads: events.split('r').length - 1, handshakes: events.split('h').length - 1 };
  }

  /** Call it after the cluster has stopped. */
  close(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
