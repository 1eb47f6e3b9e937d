/** Pebble, the test authority of Let's Encrypt. It asks only the test's DNS, and makes a new root at each start. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import './caller-proxy.ts';
import { Daemon, type Place } from './daemon.ts';
import { runProgram } from './program.ts';

export interface PebbleOptions {
  readonly place: Place;
  readonly ports: { readonly acme: number; readonly management: number };
  readonly dnsServer: string;
}

export class Pebble extends Daemon {
  readonly directory: string;
  /** The file with the certificate of its own HTTPS. */
  readonly ownCertificate = join(this.folder, 'own.pem');
  readonly #options: PebbleOptions;

  constructor(t: TestContext, options: PebbleOptions) {
    super(t, options.place);
    const { address } = options.place;
    this.#options = options;
    this.directory = `https://${address}:${options.ports.acme}/dir`;
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', 'own.key'];
    const names = ['-subj', '/CN=pebble', '-addext', `subjectAltName=IP:${address}`];
    execFileSync('openssl', ['req', '-x509', ...key, ...names, '-out', 'own.pem'], {
      cwd: this.folder,
      stdio: 'ignore',
    });
  }

  /** It looks for the answers at `httpPort`, and rejects a quarter of all nonces. Returns the file with its root. */
  async begin(httpPort: number, further: object = {}): Promise<string> {
    const { place, ports, dnsServer } = this.#options;
    const [listenAddress, managementListenAddress] = Object.values(ports).map((port) => `${place.address}:${port}`);
    const own = { certificate: 'own.pem', privateKey: 'own.key', httpPort, tlsPort: 1 };
    const pebble = { listenAddress, managementListenAddress, ...own, ...further };
    const words = ['pebble', '-config', this.write('pebble.json', JSON.stringify({ pebble })), '-dnsserver', dnsServer];
    await this.start(words, /ACME directory available/, { PEBBLE_VA_NOSLEEP: '1', PEBBLE_WFE_NONCEREJECT: '25' });
    const curl = [
      'curl',
      '-sS',
      '--retry',
      '9',
      '--retry-connrefused',
      '--noproxy',
      '*',
      '--cacert',
      this.ownCertificate,
    ];
    const root = await runProgram('env', [...place.within, ...curl, `https://${managementListenAddress}/roots/0`]);
    if (root.code !== 0) throw new Error(`Pebble shows no root: ${root.stderr}`);
    return this.write('root.pem', root.stdout.toString());
  }
}
