/**
 * `holdfast setup` when things are in the way, and when it is killed. In a network namespace, because a cluster with a
 * public name asks DNS about its domain. tests/packages/going-live.test.ts has the way without accidents.
 */

import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { readTakeoverNote } from '../../src/platform/config/takeover-note.ts';
import { Daemon } from '../support/daemon.ts';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

const SETUP = 'setup --domain Bücher.TEST. --admin anna --host node1 --address 127.0.0.21';
const PASSWORDS = 'a console password\na mailbox password\n';
const RUNS = /It runs until this command is stopped/;

function machinesIn(t: TestContext) {
  const lab = new NetworkLab([]);
  lab.addMachine('all', []);
  t.after(() => lab.remove());
  const place = { address: '', within: ['ip', 'netns', 'exec', lab.space('all')] };
  return () => {
    const daemon = new Daemon(t, place);
    const data = join(daemon.folder, 'data');
    const wordsOf = (line: string) => ['sh', '-c', `exec "$0" ${line} --data ${data} <${passwords}`, HOLDFAST];
    const passwords = daemon.write('passwords', PASSWORDS);
    const run = async (line: string): Promise<string> => {
      const { stdout, stderr } = await runProgram('env', [...place.within, ...wordsOf(line)]);
      return stdout.toString() + stderr;
    };
    return { daemon, data, run, start: (line: string, ready: RegExp) => daemon.start(wordsOf(line), ready) };
  };
}

test('setup: all that is in the way is said at once, and nothing is changed', { skip: skipWithoutLab() }, async (t) => {
  const newMachine = machinesIn(t);
  const [other, machine] = [newMachine(), newMachine()];
  const listen = 'for (const port of [25, 443, 8443]) net.createServer().listen(port, () => console.log(port));';
  await other.daemon.start([process.execPath, '--eval', listen], /8443/);
  const said = await machine.run(`${SETUP} --private-address 10.10.10.1`);
  for (const part of [
    'port 25 is in use',
    'port 443 is in use',
    'port 8443 is in use',
    'not have the address 10.10.10.1',
    'Nothing was changed',
  ])
    assert.ok(said.includes(part), said);
  assert.equal(existsSync(machine.data), false);
});

test('setup: it and the joins are killed at every step and run again: one cluster, with everything once', {
  skip: skipWithoutLab(),
}, async (t) => {
  const newMachine = machinesIn(t);
  const [node1, node2, witness] = [newMachine(), newMachine(), newMachine()];
  const has = (name: string) => () => existsSync(join(node1.data, name));
  const audit = join(node1.data, 'audit');
  const hasBegun = (command: string) => () =>
    readdirSync(audit).some((name) => readFileSync(join(audit, name), 'utf8').includes(command));
  const commands = ['ExchangeAdministrator', '-Mailbox', 'New-SendConnector', 'New-DkimKey'];
  for (const isThere of [has('setup.json'), has('holdfast.yaml'), ...commands.map(hasBegun)]) {
    await node1.start(`${SETUP} --takeover-time 3s`, /^/);
    await waitFor('it has come so far', async () => isThere() || assert.fail(node1.daemon.output));
    await node1.daemon.stop();
  }
  await node1.start(`${SETUP} --takeover-time 4s`, RUNS);
  assert.match(await node1.run('setup --takeover-time 2min'), /--takeover-time must be a time of 1\.5 s to 60 s/);
  assert.match(await node1.run('setup --domain other.test'), /has node1 of bücher\.test\. Add-AcceptedDomain/);
  const [forWitness, forNode] = (await node1.run('setup')).match(/join \w{20,}/g) ?? [];
  const joinNode = `${forNode} --name node2 --address 127.0.0.22`;
  await node2.start(joinNode, /Waiting for the witness/);
  await witness.start(`${forWitness} --name witness --address 127.0.0.23`, RUNS);
  for (const step of [/Its data is in/, /node2 is a node/, /Test-Failover has passed/])
    await node2.start(joinNode, step);
  for (const command of [
    'Get-ExchangeAdministrator',
    'Get-Mailbox anna@bücher.test',
    'Get-SendConnector',
    'Get-DkimKey',
  ])
    assert.equal(JSON.parse(await node2.run(`${command} -Format Json`)).length, 1, command);
  assert.equal(JSON.parse(await node2.run('Get-Cluster -Format Json'))[0].TakeoverTime, '4 s');
  for (const { data } of [node1, node2, witness]) assert.equal(readTakeoverNote(data), 4_000);
  assert.match(
    await node2.run('Get-DnsRecord BÜCHER.test. -ZoneFile'),
    /^xn--bcher-kva\.test\. 3600 IN MX 10 mail\.xn--bcher-kva\.test\.$/m,
  );
});
