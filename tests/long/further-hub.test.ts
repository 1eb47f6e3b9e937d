/**
 * A further way in for mail and people comes and goes while everything runs, and an evicted one is nobody. A hub whose
 * folder is recreated is known again after one command.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { Caller, problemOf } from '../support/caller.ts';
import { Demo, HUB } from '../support/demo.ts';
import { makeMessage } from '../support/make-message.ts';
import { HOLDFAST, runHoldfast } from '../support/program.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const NEW = 'hub2';
const ADDRESS = '127.0.0.6';
const USER = 'user1@example.test';

/** Carries out what `init-host` prints. */
async function initHost(demo: Demo, name: string, from: string, ...words: readonly string[]): Promise<string> {
  const folder = demo.hostFolder(name);
  const places = ['--from', demo.hostFolder(from), '--authority', join(demo.folder, 'ca'), '--to', folder];
  const made = await runHoldfast(['init-host', name, ...places, ...words]);
  assert.equal(made.code, 0, made.stderr);
  return /(Add-ClusterNode .*?)(, so that .*)?$/m.exec(made.stdout.toString('utf8'))?.[1] ?? '';
}

function startHost(t: TestContext, folder: string): void {
  const service = spawn(HOLDFAST, ['host', '--data', folder], { detached: true, stdio: 'ignore' });
  t.after(() => service.kill('SIGTERM'));
}

const command = async (demo: Demo, line: string): Promise<void> => {
  const { code, stderr } = await runHoldfast([...line.replaceAll("'", '').split(' '), '--data', demo.folder]);
  assert.equal(code, 0, stderr);
};

async function sendBy(demo: Demo, address: string): Promise<void> {
  const client = new SmtpClient({ address, port: demo.description.ports.smtp, protocol: 'smtp' });
  const envelope = { sender: 'sender@example.org', recipients: [USER] };
  await waitFor(`${address} takes mail`, async () => {
    const [outcome] = await client.send(envelope, makeMessage(address, USER, new SeededRandom(1), 1_000));
    return outcome === 'acknowledged' || undefined;
  });
  client.close();
}

const demo = await Demo.start({ users: 1, takeover: 'long' });
after(() => demo.stop());

test('further hub: it comes, takes mail, goes by one command each, and is nobody afterwards', async (t) => {
  const network = ['--network', `Public=${ADDRESS}`];
  const line = await initHost(demo, NEW, HUB, '--address', ADDRESS, ...network, '--roles', 'hub,access');
  startHost(t, demo.hostFolder(NEW));
  await command(demo, line);
  await sendBy(demo, ADDRESS);
  await command(demo, `Remove-ClusterNode ${NEW} -Confirm:false`);
  await waitFor('its service has ended for good', () =>
    Promise.resolve(existsSync(join(demo.hostFolder(NEW), 'evicted')) || undefined),
  );
  const evicted = new Caller(demo.hostFolder(NEW), demo.hostFolder(HUB));
  assert.equal(await problemOf(evicted.ask(HUB, 'ping', {})), 'NotAllowed');
});

test('further hub: the folder of one that is there is recreated: it is known again after one command', async (t) => {
  const active = await demo.waitUntilHealthy();
  await demo.stopHost(HUB);
  renameSync(demo.hostFolder(HUB), `${demo.hostFolder(HUB)}.lost`);
  const line = await initHost(demo, HUB, active);
  startHost(t, demo.hostFolder(HUB));
  const asked = new Caller(demo.hostFolder(HUB), demo.hostFolder(active));
  assert.notEqual(await problemOf(asked.ask(active, 'ping', {})), undefined, 'a new certificate is not enough');
  await command(demo, line);
  await sendBy(demo, demo.description.address);
});
