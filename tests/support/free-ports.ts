/** Ports that nobody listens on, and that every client may connect to. */
import { createServer } from 'node:net';
import { configurationsOf, HIGHEST_PORT_OFFSET } from '../../src/service/formation/cluster-specification.ts';
import { etcdPortFrom, etcdPorts } from '../../src/tools/demo/demo-etcd.ts';
import { portsOf, withAllPorts } from '../../src/tools/demo/ports.ts';
import { demoSpecification } from '../../src/tools/demo/specification.ts';
import { randomFirstPort } from './port-ranges.ts';

/** A demo's ports lie within this distance from its base. Copies of earlier releases listen above the cluster port. */
const DEMO_SPAN = HIGHEST_PORT_OFFSET + 100;
const MAX_TRIES = 50;
/** Browsers and `fetch` refuse to connect to these (the Fetch standard, "port blocking"; those from 4,000 up). */
const BLOCKED_PORTS = new Set([4045, 4190, 5060, 5061, 6000, 6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10_080]);

/** For a demo: every port that it will listen on is free on every address that it will use. */
export async function freePortBase(): Promise<number> {
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const base = randomFirstPort(DEMO_SPAN);
    const places = portsOf(
      configurationsOf(
        '/',
        demoSpecification(base, { mode: 'sync', witness: 'process', nodes: 3, hasNodeFrontEnds: true }),
        '',
      ).map(withAllPorts),
    );
    const free = await Promise.all(
      [...places, ...etcdPorts(etcdPortFrom(base))].map(({ address, port }) => isFree(address, port)),
    );
    if (free.every(Boolean)) return base;
  }
  throw new Error(`No base with free ports was found in ${MAX_TRIES} tries`);
}

function isFree(address: string, port: number): Promise<boolean> {
  if (BLOCKED_PORTS.has(port)) return Promise.resolve(false);
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: address, port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}

/** On 127.0.0.1, for another program. */
export function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0));
    });
  });
}

/** On 127.0.0.1, for a server that is started again at the same ports: no outgoing connection takes them meanwhile. */
export async function freeLowPorts(count: number): Promise<readonly number[]> {
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const first = randomFirstPort(count);
    const ports = Array.from({ length: count }, (_, index) => first + index);
    if ((await Promise.all(ports.map((port) => isFree('127.0.0.1', port)))).every(Boolean)) return ports;
  }
  throw new Error(`No ${count} free ports were found in ${MAX_TRIES} tries`);
}
