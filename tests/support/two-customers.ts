/**
 * A demo with two customers in the same storage groups. Carla administers own.test. All that is rival.test's has the
 * word "rival" in it, or is an id, so a trace of it can be looked for.
 */
import assert from 'node:assert/strict';
import type { MailSink } from '../../src/transport/testing/mail-sink.ts';
import { type Demo, type Row, STORAGE_GROUP } from './demo.ts';
import { SmtpClient } from './smtp-client.ts';
import { submitMail } from './submit-mail.ts';
import { waitFor } from './wait.ts';

export const PASSWORD = 'twelve letters';
export const [ANNA, BO, TEAM] = ['anna@own.test', 'bo@own.test', 'team@own.test'];
export const [BOSS, CHIEF, CREW, GONE] = ['boss@rival.test', 'chief@rival.test', 'crew@rival.test', 'gone@rival.test'];
const [HOME, PARTNER, SLOW] = ['rival@home.test', 'rival@far.test', 'slow@far.test'];

export interface Answer {
  readonly status: number;
  /** With its progress lines, warnings and refusal. */
  readonly text: string;
}

export class Administrator {
  readonly #url: string;
  #session = '';

  constructor(demo: Demo) {
    this.#url = `http://127.0.0.1:${demo.description.ports.api}`;
  }

  async logIn(name: string): Promise<this> {
    this.#session = await waitFor(`${name} logs in`, async () => {
      const { text } = await this.ask('POST', '/api/v1/session', { name, password: PASSWORD });
      return (JSON.parse(text) as { session?: string }).session;
    });
    return this;
  }

  open(method: string, path: string, body?: object): Promise<Response> {
    const headers = { accept: 'text/event-stream', authorization: `Bearer ${this.#session}` };
    const sent = body && { body: JSON.stringify(body), headers: { ...headers, 'content-type': 'application/json' } };
    return fetch(this.#url + path, { method, headers, redirect: 'manual', ...sent });
  }

  async ask(method: string, path: string, body?: object): Promise<Answer> {
    const response = await this.open(method, path, body);
    return { status: response.status, text: await response.text() };
  }

  /** Without the signs of life that a slow machine adds. */
  async run(command: string, parameters: Row = {}): Promise<string> {
    return (await this.ask('POST', `/api/v1/commands/${command}`, parameters)).text.replaceAll(': still at it\n\n', '');
  }

  async rows(command: string, parameters: Row = {}): Promise<readonly Row[]> {
    const text = await this.run(command, parameters);
    return (JSON.parse(/^event: answer\ndata: (.*)$/m.exec(text)?.[1] ?? assert.fail(text)) as { rows: Row[] }).rows;
  }
}

export async function setUpCustomers(demo: Demo, sink: MailSink): Promise<void> {
  await setUpPeople(demo, await sink.start());
  for (const address of [HOME, PARTNER, SLOW]) sink.refusals.set(address, `451 4.3.0 ${address} is busy`);
  const as = (address: string) => ({ address, password: PASSWORD });
  await waitFor('the front ends know the domains', () => submitMail(demo, [PARTNER], 'rival plans', as(BOSS)));
  await submitMail(demo, [SLOW, BO], 'our offer', as(ANNA));
  const client = new SmtpClient({
    address: demo.description.address,
    port: demo.description.ports.smtp,
    protocol: 'smtp',
  });
  const send = (sender: string, recipients: string[], subject: string) =>
    client.send({ sender, recipients }, Buffer.from(`From: ${sender}\r\nSubject: ${subject}\r\n\r\nhello\r\n`));
  await send('news@far.test', [ANNA, CHIEF, CREW], 'for both');
  // Anybody can give her address as the sender.
  await send(ANNA, [BOSS], 'rival gets a forgery');
  client.close();
  await waitFor('all four messages wait', async () => {
    const messages = await demo.cmdlet('Get-Message');
    return messages.filter((row) => row['LastError'] !== null).length === 4 || undefined;
  });
}

function placeOf(address: string): string {
  return address === BO || address === 'anna@rival.test' ? 'Second' : STORAGE_GROUP;
}

async function setUpPeople(demo: Demo, sinkPort: number): Promise<void> {
  const run = (command: string, parameters: Row) => demo.cmdlet(command, parameters);
  await run('New-SendConnector', { Name: 'rival way', AddressSpaces: ['*'], SmartHosts: [`127.0.0.1:${sinkPort}`] });
  for (const DomainName of ['own.test', 'rival.test']) {
    await run('Add-AcceptedDomain', { DomainName });
    await run('Set-AcceptedDomain', {
      Identity: DomainName,
      MaxMailboxes: '500',
      MaxSpace: '500GB',
      DefaultMailboxQuota: '1GB',
    });
    await run('New-DkimKey', { Domain: DomainName, Algorithm: 'ed25519' });
  }
  await run('New-StorageGroup', { Identity: 'Second' });
  const people = { [ANNA]: 'Anna', [BO]: 'Bo', 'anna@rival.test': 'Anna', [BOSS]: 'Rival Boss', [GONE]: 'Rival Gone' };
  for (const [Identity, DisplayName] of Object.entries(people))
    await run('New-Mailbox', { Identity, DisplayName, Password: PASSWORD, StorageGroup: placeOf(Identity) });
  await run('Remove-Mailbox', { Identity: GONE });
  await run('Set-Mailbox', {
    Identity: BOSS,
    AddEmailAddress: [CHIEF],
    ForwardingAddress: HOME,
    DeliverToMailboxAndForward: true,
  });
  await run('New-DistributionGroup', { Identity: TEAM, Members: [ANNA], StorageGroup: STORAGE_GROUP });
  await run('New-DistributionGroup', { Identity: CREW, Members: [BOSS, BO], StorageGroup: STORAGE_GROUP });
  await run('New-AppPassword', { Identity: BOSS, Name: 'rival phone' });
  await run('Set-Mailbox', { Identity: BO, AddEmailAddress: ['bo@rival.test'] });
  for (const command of ['Add-ADPermission', 'Add-MailboxPermission'])
    await run(command, { Identity: ANNA, User: BOSS });
  for (const owner of [{}, { Mailbox: BOSS }])
    await run('Set-SieveScript', { Identity: 'rival', Script: 'keep;', ...owner });
  await run('Suspend-Queue', { Identity: 'rival-partner.test' });
  for (const [Identity, domain] of Object.entries({ carla: 'own.test', rival: 'rival.test' }))
    await run('Add-ExchangeAdministrator', { Identity, Role: 'ServerAdmin', Domains: [domain], Password: PASSWORD });
  const rival = await new Administrator(demo).logIn('rival');
  await rival.rows('Set-Mailbox', { Identity: 'boss', MessageLimit: '999' });
}
