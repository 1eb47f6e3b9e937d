/** Senders are blocked from a spreadsheet, the message size is limited, and a scanner may relay. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import type { Page } from 'playwright-core';
import { MailSink } from '../../../src/transport/testing/mail-sink.ts';
import { RawSmtpClient } from '../../../src/transport/testing/raw-smtp-client.ts';
import { mouseOn } from '../../support/console-page.ts';
import { consoleUrl, doJob, follow, leave, type Walk } from '../../support/console-walk.ts';
import type { Demo } from '../../support/demo.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';

const USER = 'user4@example.test';
const FIELD = 'Addresses, domains and IP ranges';

export const walk: Walk = async (page, demo, t) => {
  const sink = new MailSink();
  t.after(() => sink.stop());
  await follow(page, mouseOn(), 'Mail policy');
  await blockForOrganisation(page, demo);
  await limitSize(page, demo);
  await relay(page, demo, sink);
  await blockForUser(page, demo);
};

/** Returns all replies, up to the first refusal. */
async function send(demo: Demo, from: string, to = USER, body = 'Hello'): Promise<string> {
  const client = await RawSmtpClient.connect(demo.description.ports.smtp);
  await client.reply();
  for (const line of [
    'EHLO client',
    `MAIL FROM:<${from}>`,
    `RCPT TO:<${to}>`,
    'DATA',
    `From: ${from}\r\n\r\n${body}\r\n.`,
  ])
    if (/^[45]/.test(await client.ask(line))) break;
  client.close();
  return client.heard;
}

function untilTracked(demo: Demo, Sender: string, wanted: RegExp): Promise<unknown> {
  return waitFor(
    `tracking shows ${wanted.source}`,
    async () => wanted.test(JSON.stringify(await demo.cmdlet('Get-MessageTrackingLog', { Sender }))) || undefined,
  );
}

async function blockForOrganisation(page: Page, demo: Demo): Promise<void> {
  const rows = Array.from({ length: 200 }, (_, index) => `spam${index}.test\tPhishing`);
  await page.getByRole('button', { name: 'Block senders' }).click();
  await page.getByLabel(FIELD).fill(['Sender\tReason', ...rows].join('\n'));
  await page.getByRole('dialog').locator('[type=submit]').click();
  await page.getByText('1–50 of 200').waitFor();
  assert.match(await send(demo, 'x@spam0.test'), /^550 5\.7\.1 The sender is blocked/m);
  await untilTracked(demo, 'x@spam0.test', /spam0\.test is on the block list of the organisation/);
  await page.getByRole('region', { name: 'Blocked senders' }).getByRole('searchbox').fill('spam0');
  await doJob(page, mouseOn(), {
    button: 'Remove entry spam0.test',
    line: 'Set-SenderFilterConfig -Remove spam0.test',
    done: 'Entry removed.',
  });
  await page.getByText('No matches.').waitFor();
  assert.match(await send(demo, 'x@spam0.test'), /^250 2\.0\.0 OK \w{32}/m);
  await demo.cmdlet('Set-SenderFilterConfig', { BlockedDomains: ['none'] });
}

async function limitSize(page: Page, demo: Demo): Promise<void> {
  await doJob(page, mouseOn(), {
    button: 'Edit message size',
    typed: { 'Maximum size of incoming mail': '10KB', 'Maximum size of sent mail': '20KB' },
    line: 'Set-TransportConfig -MaxReceiveSize 10KB -MaxSendSize 20KB',
    done: 'Settings saved.',
  });
  // The refresh also empties the block list, which moves the buttons below it.
  await page.getByText('No matches.').waitFor({ state: 'detached' });
  const body = '12345678\r\n'.repeat(1_500);
  assert.match(await send(demo, 'x@far.test', USER, body), /SIZE 10240\r.*^552 5\.3\.4/ms);
  await submitMail(demo, [USER], 'Fits', 0, body);
  await assert.rejects(submitMail(demo, [USER], 'Too large', 0, body + body), { responseCode: 552 });
  await demo.cmdlet('Set-TransportConfig', { MaxReceiveSize: '50MB', MaxSendSize: '50MB' });
}

async function relay(page: Page, demo: Demo, sink: MailSink): Promise<void> {
  await demo.cmdlet('New-SendConnector', {
    Name: 'scans',
    AddressSpaces: ['*'],
    SmartHosts: [`127.0.0.1:${await sink.start()}`],
  });
  await doJob(page, mouseOn(), {
    button: 'Add devices',
    typed: { Name: 'Scanner', 'IP addresses': '127.0.0.1' },
    line: 'New-ReceiveConnector -Name Scanner -RemoteIPRanges 127.0.0.1',
    done: 'Devices added.',
  });
  await waitFor('the hub relays', async () => {
    assert.match(await send(demo, 'scanner@example.test', 'x@far.test'), /^250 2\.0\.0 OK/m);
    return true;
  });
  await untilTracked(demo, 'scanner@example.test', /"SEND"/);
  assert.match(JSON.stringify(await demo.cmdlet('Test-ReplicationHealth')), /"MailPolicy","Result":"Passed"/);
  await relayBehindBalancer(demo);
  await demo.cmdlet('Remove-ReceiveConnector', { Identity: 'Scanner' });
  assert.match(await send(demo, 'scanner@example.test', 'x@far.test'), /^550 5\.7\.1 Relaying denied/m);
  await demo.cmdlet('Remove-SendConnector', { Identity: 'scans' });
}

async function relayBehindBalancer(demo: Demo): Promise<void> {
  const [port, localAddress] = [demo.description.ports.smtp, '127.0.0.77'];
  await demo.cmdlet('Set-InternetConfig', { ProxyAddresses: [localAddress] });
  const balancer = { Identity: 'Scanner', RemoteIPRanges: [localAddress] };
  await assert.rejects(demo.cmdlet('Set-ReceiveConnector', balancer), /passes on mail from the internet/);
  for (const [source, reply] of Object.entries({ '127.0.0.1': /^250/, '192.0.2.7': /^550/ })) {
    const client = new RawSmtpClient(connect({ host: '127.0.0.1', port, localAddress }));
    await client.ask(`PROXY TCP4 ${source} 127.0.0.1 40000 ${port}`);
    await client.ask('EHLO client');
    await client.ask('MAIL FROM:<scanner@example.test>');
    assert.match(await client.ask('RCPT TO:<x@far.test>'), reply);
    client.close();
  }
  await demo.cmdlet('Set-InternetConfig', { ProxyAddresses: ['none'] });
}

async function blockForUser(page: Page, demo: Demo): Promise<void> {
  await leave(page, () => page.goto(consoleUrl(demo, `mailboxes/${USER}`)));
  await follow(page, mouseOn(), 'Blocked senders');
  await doJob(page, mouseOn(), {
    button: 'Block senders',
    typed: { [FIELD]: 'pest@far.test' },
    line: `Set-SenderFilterConfig -Mailbox ${USER} -Block pest@far.test`,
    done: 'Block list saved.',
  });
  await send(demo, 'pest@far.test');
  await untilTracked(demo, 'pest@far.test', /^(?=.*Junk).*pest@far\.test is on the user's block list/);
  await demo.cmdlet('Set-SenderFilterConfig', { Mailbox: USER, Remove: 'pest@far.test' });
}
