/**
 * An organisation moves in: 20,000 real messages of four people come from Dovecot, as Debian has it, by one command,
 * and are the same here: every byte, flag and date, in every folder. The command is given again, and nothing comes.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { ImapFlow } from 'imapflow';
import { findCorpus, readMessage } from '../../src/tools/demo/corpus.ts';
import { Demo } from '../support/demo.ts';
import { type FilledFolder, startDovecot } from '../support/dovecot.ts';
import { sha256Of } from '../support/history.ts';

const PEOPLE = 4;
const MESSAGES_EACH = 5_000;
const FOLDERS = ['', '.Sent', '.Work', '.Work.2019', '.&AMQ-rger'];
const FLAGS = ['', 'S', 'RS', 'FS', 'DFRS'];
const YEAR_MS = 365 * 24 * 60 * 60_000;

/** What stands in an account, by folder: a line for each message, in no order. */
type Contents = Readonly<Record<string, readonly string[]>>;

/** `withText`: the bytes of each message too. */
async function contentsOf(
  server: { port: number; user: string; pass: string; ca?: Buffer },
  withText: boolean,
): Promise<Contents> {
  const { port, user, pass, ca } = server;
  const tls = ca === undefined ? { doSTARTTLS: false } : { tls: { ca: [ca] } };
  const client = new ImapFlow({ host: 'localhost', port, secure: false, ...tls, auth: { user, pass }, logger: false });
  await client.connect();
  const found: Record<string, string[]> = {};
  for (const { path, delimiter } of await client.list()) {
    const lock = await client.getMailboxLock(path);
    const lines: string[] = [];
    try {
      const query = { source: withText, size: true, flags: true, internalDate: true };
      for await (const message of client.fetch('1:*', query)) {
        const flags = [...(message.flags ?? [])].filter((flag) => flag !== '\\Recent').sort();
        const date = new Date(message.internalDate ?? 0).toISOString();
        const text = message.source === undefined ? '' : sha256Of(message.source);
        lines.push(`${message.size} ${text} ${date} ${flags.join(' ')}`);
      }
    } finally {
      lock.release();
    }
    if (lines.length > 0) found[path.replaceAll(delimiter, '/')] = lines.sort();
  }
  await client.logout();
  return found;
}

/** The same person has no message twice. */
function filledFolders(users: readonly string[]): readonly FilledFolder[] {
  const messages = findCorpus().files.slice(0, MESSAGES_EACH).map(readMessage);
  const ofFolder = (place: number) => messages.filter((_, index) => index % FOLDERS.length === place);
  return users.flatMap((user, person) =>
    FOLDERS.map((folder, place) => ({
      user,
      folder,
      messages: ofFolder(place),
      factsOf: (index) => ({
        flags: FLAGS[(index + place) % FLAGS.length] ?? '',
        dateMs: Date.UTC(2005 + person, place) + ((index * 7_919_000) % (10 * YEAR_MS)),
      }),
    })),
  );
}

test('old mail: 20,000 messages from Dovecot: equal in bytes, flags, dates and folders; again: nothing comes', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-dovecot-'));
  after(() => rmSync(folder, { recursive: true, force: true }));
  const demo = await Demo.start({ users: PEOPLE, takeover: 'long' });
  t.after(() => demo.stop());
  const { users, ports } = demo.description;
  const dovecot = await startDovecot(folder, filledFolders(users.map(({ address }) => address)));
  if (dovecot === undefined) return t.skip('needs Dovecot, and root');
  t.after(() => dovecot.stop());

  const lines = users.map(({ address }) => `${address};${dovecot.password}`);
  const order = {
    FromCsv: ['EmailAddress;OldPassword', ...lines].join('\r\n'),
    From: `imap://localhost:${dovecot.imapPort}`,
  };
  const bring = async (): Promise<readonly unknown[]> =>
    (await demo.cmdlet('Import-Mailbox', order)).map((row) => [
      row['Imported'],
      row['AlreadyThere'],
      row['NotTaken'],
      row['Error'],
    ]);
  assert.deepEqual(await bring(), Array(PEOPLE).fill([MESSAGES_EACH, 0, 0, null]));
  const ca = readFileSync(join(demo.folder, 'ca', 'ca.pem'));
  const compare = async (withText: boolean): Promise<void> => {
    for (const { address: user, password } of users) {
      const old = await contentsOf({ port: dovecot.imapPort, user, pass: dovecot.password }, withText);
      const own = await contentsOf({ port: ports.imap, user, pass: password, ca }, withText);
      assert.deepEqual(Object.keys(own).sort(), Object.keys(old).sort());
      for (const [path, messages] of Object.entries(old)) assert.deepEqual(own[path], messages, `${user}: ${path}`);
    }
  };
  await compare(true);
  assert.deepEqual(await bring(), Array(PEOPLE).fill([0, MESSAGES_EACH, 0, null]));
  await compare(false);
});
