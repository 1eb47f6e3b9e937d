/** Steps for writing a message in Chromium, and the story of sending through a failover. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import type { Locator, Page } from 'playwright-core';
import PostalMime, { type Email } from 'postal-mime';
import type { Demo } from '../demo.ts';
import { readMailbox } from '../read-mail.ts';
import { waitFor } from '../wait.ts';

export const FILE = {
  name: 'Übersicht 2027.pdf',
  mimeType: 'application/pdf',
  buffer: Buffer.alloc(150_000, '%PDF\n\0ÿ'),
};

export const composerOf = (page: Page) => page.locator('.composer:not([data-size=minimised])');
export const press = (place: Page | Locator, name: string) =>
  place.getByRole('button', { name, exact: true }).first().click();

/** The buttons below a conversation move while its messages load, so a click could miss them. */
export const pressBelowConversation = (page: Page, name: string) =>
  page.locator('.letters-foot').getByRole('button', { name, exact: true }).press('Enter');

export async function startMessage(page: Page, to: string, subject: string): Promise<void> {
  await press(page, 'New message');
  const composer = page.getByRole('dialog', { name: 'New message' });
  await composer.getByLabel('To', { exact: true }).fill(to);
  await composer.getByLabel('Subject').fill(subject);
  await page.keyboard.press('Tab');
  await page.keyboard.insertText(`About ${subject}`);
}

export async function chooseFile(page: Page): Promise<void> {
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), press(composerOf(page), 'Attach files')]);
  await chooser.setFiles(FILE);
}

/** Reads through IMAP until the user's messages with this subject are in exactly these folders. */
export function untilStored(demo: Demo, user: string, subject: string, folders: readonly string[]): Promise<Email[]> {
  const server = { address: demo.description.address, port: demo.description.ports.imap };
  return waitFor(`"${subject}" of ${user} is in ${folders.join()}`, async () => {
    const sources: Buffer[] = [];
    const places = await readMailbox(server, { address: user, password: 'demo' }, (bytes) => sources.push(bytes));
    const hasSubject = (_: unknown, index: number) => sources[index]!.includes(`Subject: ${subject}\r\n`);
    const found = places.filter(hasSubject).map(({ folder }) => folder);
    assert.deepEqual(found, folders);
    return await Promise.all(sources.filter(hasSubject).map((bytes) => PostalMime.parse(bytes)));
  });
}

/** The server carries out the next submission, but the page gets no response. Resolves when it has been lost. */
export async function sendAndLoseResponse(page: Page, meanwhile: () => Promise<unknown>): Promise<void> {
  const lost = Promise.withResolvers<void>();
  let isFirst = true;
  await page.route('**/jmap/api', async (route) => {
    if (!isFirst || !route.request().postData()?.includes('EmailSubmission/set')) return await route.fallback();
    isFirst = false;
    lost.resolve(
      route
        .fetch()
        .then(meanwhile)
        .then(() => route.abort()),
    );
  });
  const submitted = page.waitForRequest((request) => request.postData()?.includes('EmailSubmission/set') === true);
  await Promise.all([submitted, press(composerOf(page), 'Send'), lost.promise]);
}

async function certificateAt(demo: Demo, { hostname, port }: URL): Promise<string> {
  const socket = connect({ host: hostname, port: Number(port), ca: readFileSync(join(demo.folder, 'ca/cert.pem')) });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

/**
 * Uses the link that the demo prints, which leads to the active node's own front end. That node dies after it has
 * accepted one message and before it responds. Another message is sent during the outage.
 */
export async function sendThroughFailover(page: Page, demo: Demo, onKilled: () => void): Promise<void> {
  const [sender, recipient] = ['user2@example.test', 'user3@example.test'];
  const subjects = ['Sent during the outage', 'Accepted without a response'] as const;
  const active = await demo.waitUntilHealthy();
  const link = new URL(/Open a mailbox: (\S+)/.exec(demo.output)![1]!.replace('user1', 'user2'));
  assert.equal(link.hostname, '127.0.0.10');
  const certificate = await certificateAt(demo, link);
  await page.addInitScript("localStorage.setItem('holdfast-undo-send-seconds', '5')");
  await page.goto(link.href);
  await page.getByLabel('Password', { exact: true }).fill('demo');
  await press(page, 'Log in');
  for (const subject of subjects) {
    await startMessage(page, recipient, subject);
    await chooseFile(page);
    await composerOf(page).getByText('146 KB').waitFor();
  }
  await sendAndLoseResponse(page, () => demo.kill(active).then(onKilled));
  await press(page, subjects[0]);
  await press(composerOf(page), 'Send');
  await page.locator('.composer').first().waitFor({ state: 'detached' });
  for (const subject of subjects) {
    const [email] = await untilStored(demo, recipient, subject, ['INBOX']);
    assert.ok(FILE.buffer.equals(Buffer.from(email!.attachments[0]!.content as ArrayBuffer)));
    await untilStored(demo, sender, subject, ['Sent']);
  }
  assert.equal(await submissionCount(page, sender), subjects.length);
  assert.equal(await certificateAt(demo, link), certificate, "A browser's exception covers only one certificate");
}

/** It also counts a duplicate that is still being held. */
export async function submissionCount(page: Page, user: string): Promise<number> {
  const headers = { authorization: `Basic ${btoa(`${user}:demo`)}` };
  const session = await (await page.request.get(new URL('/.well-known/jmap', page.url()).href, { headers })).json();
  const accountId = session.primaryAccounts['urn:ietf:params:jmap:mail'];
  const data = {
    using: Object.keys(session.capabilities),
    methodCalls: [['EmailSubmission/query', { accountId }, '0']],
  };
  const { methodResponses } = await (await page.request.post(session.apiUrl, { headers, data })).json();
  return methodResponses[0][1].ids.length;
}

/** `fill` is a script that adds to the DataTransfer `data`. */
export async function paste(field: Locator, fill: string): Promise<void> {
  await field.focus();
  await field.page().evaluate(`{ const data = new DataTransfer(); ${fill};
    document.activeElement.dispatchEvent(new ClipboardEvent('paste', { clipboardData: data, bubbles: true, cancelable: true })) }`);
}
