/**
 * People and mail servers on a machine of their own. `load ADDRESS …` sends and reads all the time at each of the
 * addresses, every time by a new connection, and says how it went, a line for each attempt. At a `+ADDRESS` it only
 * reads. SIGUSR2 makes it rest, and go on. `read ADDRESS` says what is in the mailbox.
 * The timeout is long, so that a late response counts with its time. New attempts start while one waits, so the result
 * shows when the server serves again, and not when a client retries.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { SeededRandom } from '../../src/base/random.ts';
import { ImapClient } from '../support/imap-client.ts';
import { makeMessage } from '../support/make-message.ts';
import { readMailbox } from '../support/read-mail.ts';
import { SmtpClient } from '../support/smtp-client.ts';

/** What the test reads. */
export interface Attempt {
  readonly what: 'send' | 'read';
  readonly address: string;
  readonly id: string;
  /** Milliseconds since 1970. */
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: 'acknowledged' | 'refused' | 'unknown';
  /** That a read found. */
  readonly messages?: number;
}

type Result = Pick<Attempt, 'outcome' | 'messages'>;

export const ANNA = { address: 'anna@example.org', password: 'secret-01' };
/** Longer than any time without service that may be. */
const RESPONSE_TIMEOUT_MS = 10_000;
const NEXT_AFTER_MS = 100;
const REST_MS = 150;

const [mode, ...words] = process.argv.slice(2);
/** The other word is a folder, by which this program is found and ended. */
const addresses = words.filter((word) => !/^[/+]/.test(word));
const onlyRead = words.filter((word) => word.startsWith('+')).map((word) => word.slice(1));
let isResting = false;
process.on('SIGUSR2', () => {
  isResting = !isResting;
});
const say = (value: unknown): boolean => process.stdout.write(`${JSON.stringify(value)}\n`);
const random = new SeededRandom(1);

async function send(address: string, id: string): Promise<Result> {
  const client = new SmtpClient({ address, port: 24, protocol: 'lmtp', responseTimeoutMs: RESPONSE_TIMEOUT_MS });
  const envelope = { sender: 'sender@example.net', recipients: [ANNA.address] };
  const [outcome = 'unknown'] = await client.send(envelope, makeMessage(id, ANNA.address, random, 1_500));
  client.close();
  return { outcome };
}

async function read(address: string): Promise<Result> {
  try {
    const client = await ImapClient.open(address, 143, RESPONSE_TIMEOUT_MS);
    try {
      await client.login(ANNA.address, ANNA.password);
      const { untagged } = await client.ok('EXAMINE INBOX');
      const exists = untagged.find(({ text }) => text.endsWith('EXISTS'))?.text ?? '';
      return { outcome: 'acknowledged', messages: Number(/\d+/.exec(exists)?.[0]) };
    } finally {
      client.close();
    }
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return { outcome: 'refused' };
  }
}

async function again(what: Attempt['what'], address: string): Promise<void> {
  const attempt = { send, read }[what];
  for (let count = 0; ; count++) {
    while (isResting) await pause(NEXT_AFTER_MS);
    const id = `${what}.${addresses.indexOf(address)}.${count}`;
    const startMs = Date.now();
    const told = attempt(address, id).then((result) =>
      say({ what, address, id, startMs, endMs: Date.now(), ...result } satisfies Attempt),
    );
    await Promise.race([told, pause(NEXT_AFTER_MS)]);
    await pause(REST_MS);
  }
}

if (mode === 'load') {
  const reading = [...addresses, ...onlyRead].map((each) => again('read', each));
  await Promise.all([...addresses.map((each) => again('send', each)), ...reading]);
}
if (mode === 'read') {
  const messages = await readMailbox({ address: addresses[0] ?? '', port: 143 }, ANNA);
  say(messages.map(({ id }) => id));
}
