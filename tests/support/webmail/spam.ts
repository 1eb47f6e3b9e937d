/** Mail from outside for the walks about spam. The filter answers as rspamd does, by a word in the message. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import type { Demo } from '../demo.ts';
import { SmtpClient } from '../smtp-client.ts';
import { USER } from './walk.ts';

const thresholds = { reject: 15, 'add header': 6 };
const symbols = { HFILTER_HOSTNAME_UNKNOWN: { score: 6 }, MISSING_MID: { score: 2.5 }, LOCAL_RULE: { score: 1.8 } };
const infected = { groups: { antivirus: {} }, symbols: { ...symbols, CLAM_VIRUS: { options: ['Test.Virus'] } } };

function verdictOn(message: Buffer): object {
  const spam = { action: 'add header', score: 10.3, symbols };
  if (message.includes('infected')) return { ...spam, ...infected };
  return message.includes('offer') ? spam : { action: 'no action', score: 0 };
}

export async function startFilter(demo: Demo, t: TestContext): Promise<void> {
  const filter = createServer((request, response) => {
    void request.toArray().then(
      (pieces) => response.end(JSON.stringify({ thresholds, ...verdictOn(Buffer.concat(pieces)) })),
      () => response.destroy(),
    );
  });
  await once(filter.listen(0, '127.0.0.1'), 'listening');
  t.after(async () => {
    filter.close();
    await demo.cmdlet('Set-TransportConfig', { SpamFilter: 'none' });
  });
  const { port } = filter.address() as AddressInfo;
  await demo.cmdlet('Set-TransportConfig', { SpamFilter: `http://127.0.0.1:${port}` });
}

interface OutsideMail {
  readonly subject: string;
  readonly sender?: string;
  readonly recipients?: readonly string[];
  /** Fields that come first, each with its line end. */
  readonly fields?: string;
  readonly text?: string;
}

export async function receive({ description: { address, ports } }: Demo, mails: readonly OutsideMail[]): Promise<void> {
  const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
  for (const { subject, sender = 'shop@far.test', recipients = [USER], fields = '', text = 'Hello' } of mails) {
    const header = `${fields}From: Far Shop <${sender}>\r\nTo: ${recipients.join()}\r\nSubject: ${subject}`;
    await client.send({ sender, recipients }, Buffer.from(`${header}\r\n\r\n${text}\r\n`));
  }
  client.close();
}
