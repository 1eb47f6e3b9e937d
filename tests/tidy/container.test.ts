import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../../scripts/source-tree.ts';
import { portsOf } from '../../src/platform/network/channels/endpoints.ts';
import { configurationsOf } from '../../src/service/formation/cluster-specification.ts';
import { CONSOLE_PORT, wellKnownSwitchedPorts } from '../../src/settings/switched-protocols.ts';
import { specificationOf } from '../../src/tools/setup/setup-folder.ts';
import { documentedPorts, portsIn } from '../support/container-page.ts';

test('container: the ports of a node: are those that the image exposes and the page lists', () => {
  const names = { domain: 'example.org', name: 'mail.example.org', admin: 'anna@example.org', host: 'node1' };
  const addresses = { address: '192.0.2.11', floatingAddress: '', privateAddress: '', basePort: 0 };
  const configs = configurationsOf('/data', specificationOf({ ...names, ...addresses }), '');
  const cluster = configs.flatMap(({ hosts }) => hosts.map(({ clusterPort }) => `${clusterPort} ${clusterPort}/udp`));
  const switched = [...Object.values(wellKnownSwitchedPorts), CONSOLE_PORT];
  const ports = portsIn([...configs.flatMap(portsOf), ...switched, ...cluster].join(' '));
  const [exposed = ''] = /^EXPOSE .*/m.exec(readFileSync(join(projectRoot, 'packaging/Containerfile'), 'utf8')) ?? [];
  assert.deepEqual(portsIn(exposed), ports);
  assert.deepEqual(documentedPorts(), ports);
});
