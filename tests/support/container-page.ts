/** The table of ports in the guide to the container. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { projectRoot } from '../../scripts/source-tree.ts';

export const CONTAINER_PAGE = 'docs/guide/container.md';

/** From `25 3343/udp` to `25/tcp` and `3343/udp`. */
export function portsIn(text: string): ReadonlySet<string> {
  return new Set([...text.matchAll(/(\d+)(\/udp)?/g)].map(([, port, protocol = '/tcp']) => `${port}${protocol}`));
}

export function documentedPorts(): ReadonlySet<string> {
  const cells = readFileSync(join(projectRoot, CONTAINER_PAGE), 'utf8').match(/^\| \d[^|]*/gm) ?? [];
  return portsIn(cells.join(' '));
}
