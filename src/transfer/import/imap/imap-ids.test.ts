import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { listen } from '../../../access/imap/testing/imap-server.ts';
import { makeWorld } from '../../../access/imap/testing/imap-world.ts';
import { present } from '../../../base/assert.ts';
import { UidSet } from '../../../mail/uid-set.ts';
import { parseUidlFormat } from '../../../mail/uidl-format.ts';
import { makeMailbox, newMessage } from '../../../store/testing/store-world.ts';
import { ReadBefore } from '../content-cache.ts';
import { importMail } from '../import-mail.ts';
import { ANNA, emptyStore, portTo, viewOf } from '../testing/dovecot-world.ts';
import { folderWith } from '../testing/old-files.ts';
import { Downloads } from './downloads.ts';
import { ImapMail } from './imap-mail.ts';

/** The old server is Holdfast in its first epoch, and the new one is in `epoch`. */
async function imported(context: TestContext, epoch: number) {
  const old = await makeWorld();
  const idOf = (name: string) => present(old.store.folderByName(old.mailboxId, name), 'It is there').id;
  await old.store.append(
    idOf('INBOX'),
    ['a', 'b', 'c'].map((text) => newMessage(text)),
  );
  await old.store.move(idOf('INBOX'), UidSet.of([1, 3]), idOf('Trash'));
  const account = { host: '127.0.0.1', port: await listen(context, old), isTls: false, user: 'jo@example.org' };
  const path = folderWith({});
  const mail = new ImapMail(
    { ...account, password: 'secret', acceptsAnyCertificate: false },
    { downloads: new Downloads(join(path, 'fetched')), readBefore: new ReadBefore(join(path, 'known.json')) },
  );
  context.after(() => mail.close());
  await mail.open(() => undefined);
  const { store } = await emptyStore(epoch);
  await makeMailbox(store, ANNA);
  const target = { address: ANNA, targetFolder: null };
  const { report } = await importMail(mail.asSource(parseUidlFormat('%v.%u')), target, portTo(store), () => undefined);
  return { ...viewOf(store), report, oldValidity: old.store.folderById(idOf('INBOX'))?.uidValidity };
}

test('imap ids: a server: UIDVALIDITY, UIDs and UIDNEXT stay, and POP3 ids follow from them', async (context) => {
  const { folder, listed, uidls, report, oldValidity } = await imported(context, 2);
  assert.deepEqual([report, folder().uidValidity, folder().uidNext, listed()], [[], oldValidity, 4, ['2 b']]);
  assert.deepEqual(uidls(), { b: `${oldValidity}.2` });
});

test('imap ids: its MODSEQs lie among ours: clients are to resync', async (context) => {
  const { folder, report, oldValidity } = await imported(context, 1);
  assert.match(report[0]?.why ?? '', /clients will resync it: the old server's MODSEQ/);
  assert.notEqual(folder().uidValidity, oldValidity);
});
