import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { ManualClock } from '../../../base/testing/manual-clock.ts';
import { call, type Method } from '../../../base/wire/method.ts';
import { FLAG_DELETED, FLAG_FLAGGED, FLAG_SEEN } from '../../../mail/flags.ts';
import { MAX_UID } from '../../../mail/limits.ts';
import { UidSet } from '../../../mail/uid-set.ts';
import { DEFAULT_UIDL_FORMAT, parseUidlFormat } from '../../../mail/uidl-format.ts';
import { digestApplied } from '../../../store/digest.ts';
import { IMPORTED_IDS } from '../../../store/limits.ts';
import { Queries } from '../../../store/queries.ts';
import type { StorageGroup } from '../../../store/storage-group.ts';
import { makeMailbox, rebuild } from '../../../store/testing/store-world.ts';
import { foldersOf, messagesOf } from '../../export/mailbox-reader.ts';
import { MaildirWriter } from '../../export/maildir-writer.ts';
import { MailboxMove } from '../../mailbox-moves.ts';
import { MailboxMerger } from '../../merge/merge-mailbox.ts';
import { backupMail } from '../../restore/backup-mail.ts';
import { importMail } from '../import-mail.ts';
import { ANNA, dovecotWorld, emptyStore, portTo, VALIDITY, viewOf, writeFolder } from '../testing/dovecot-world.ts';
import { folderWith, found, mail } from '../testing/old-files.ts';
import { filesAsSource } from './file-ids.ts';

const dovecotUidl = (uid: number): string => `${uid.toString(16).padStart(8, '0')}59682f00`;

async function remove(store: StorageGroup, folderId: number, uid: number): Promise<void> {
  await store.changeFlags(folderId, UidSet.of([uid]), { operation: 'add', flags: FLAG_DELETED, keywords: [] });
  await store.expunge(folderId);
}

async function moveTo(here: StorageGroup, guid: string) {
  const { store: there } = await emptyStore(2);
  const asking =
    (store: StorageGroup) =>
    <Q, A>(method: Method<Q, A>, request: Q) =>
      call(portTo(store), method, request);
  const port = { askSource: asking(here), askTarget: asking(there), passSource: assert.fail, clock: new ManualClock() };
  await new MailboxMove({ guid, from: 'First', to: 'Second', endsTies: false }, port).run(() => undefined);
  return { store: there, ...viewOf(there) };
}

test('imported ids: a Maildir: UIDVALIDITY, UIDs, UIDNEXT and POP3 ids stay, also of twins and empty folders', async () => {
  const { pass, folder, listed, uidls, world, addLocal } = await dovecotWorld();
  const folders = {
    INBOX: { next: 40, mail: ['17 a S PUID9-14', '27 b'] },
    Sent: { validity: 7, mail: ['3 twin', '5 twin'] },
    Empty: { validity: 8, next: 90, mail: [] },
  };
  for (const _round of [1, 2]) {
    assert.deepEqual(await pass(folders), []);
    const numbers = Object.keys(folders).map((name) => `${folder(name).uidValidity} ${folder(name).uidNext}`);
    assert.deepEqual(numbers, [`${VALIDITY} 40`, '7 6', '8 90']);
    assert.deepEqual(
      [listed(), listed('Sent')],
      [
        ['17 a', '27 b'],
        ['3 twin', '5 twin'],
      ],
    );
    assert.deepEqual(uidls(), { a: 'UID9-14', b: dovecotUidl(27) });
  }
  assert.deepEqual((await addLocal('new')).uids, [40]);
  assert.equal(rebuild(world).digest, digestApplied(world.database).sha256);
});

test('imported ids: a second pass: new mail keeps its UIDs, and flags follow unless they changed here', async () => {
  const { pass, listed, rows, store, folder, uidls } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 a', '2 b Sa', '- c'] } });
  await store.changeFlags(folder().id, UidSet.of([1]), { operation: 'add', flags: FLAG_FLAGGED, keywords: ['here'] });
  assert.deepEqual(await pass({ INBOX: { mail: ['1 a Sa', '2 b', '3 c S', '7 d', '- e'] } }), []);
  assert.deepEqual(listed(), ['1 a', '2 b', '3 c', '7 d', '8 e']);
  const marks = rows().map(({ flags, keywords }) => [flags, ...keywords]);
  assert.deepEqual(marks, [[FLAG_SEEN | FLAG_FLAGGED, 'here', 'work'], [0], [FLAG_SEEN], [0], [0]]);
  assert.equal(uidls()['c'], dovecotUidl(3));
});

test('imported ids: the old server gives an interim UID to another message: only that one is resynced', async () => {
  const { pass, listed, folder, uidls } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 a', '- x'] } });
  const folders = { INBOX: { mail: ['1 a', '2 y', '3 x'] } };
  assert.deepEqual(await pass(folders), ['INBOX: 1 message got a new UID, so IMAP clients will resync it']);
  assert.deepEqual(await pass(folders), []);
  assert.deepEqual([folder().uidValidity, listed()], [VALIDITY, ['1 a', '3 x', '4 y']]);
  assert.deepEqual(uidls(), { a: dovecotUidl(1), y: dovecotUidl(2), x: dovecotUidl(3) });
});

test('imported ids: local mail has taken a UID: clients are to resync, and all POP3 ids stay', async () => {
  const { pass, listed, folder, uidls, addLocal } = await dovecotWorld();
  await pass({ INBOX: { mail: ['1 a'] } });
  await addLocal('local');
  const before = uidls();
  assert.deepEqual(await pass({ INBOX: { mail: ['1 a'] } }), []);
  assert.match(
    String(await pass({ INBOX: { mail: ['1 a', '2 b'] } })),
    /^INBOX: .* clients will resync it: mail that arrived/,
  );
  assert.notEqual(folder().uidValidity, VALIDITY);
  assert.deepEqual(listed(), ['1 a', '2 local', '3 b']);
  assert.deepEqual(uidls(), { ...before, b: dovecotUidl(2) });
  assert.equal(new Set(Object.values(uidls())).size, 3);
});

test('imported ids: the source has lost or replaced its list: new mail never comes under the old UIDVALIDITY', async () => {
  for (const list of ['damaged\n', '3 V9\n1 :1600000000.M1P1.old\n2 :1600000001.M1P1.old\n']) {
    const { pass, folder, home, listed } = await dovecotWorld();
    await pass({ INBOX: { mail: ['5 a'] } });
    writeFolder(home, 'INBOX', { mail: ['5 a', '8 b'] });
    writeFileSync(join(home, 'dovecot-uidlist'), list);
    assert.match(String(await pass({})), /^INBOX: .* clients will resync it: the source no longer has/);
    assert.notEqual(folder().uidValidity, VALIDITY);
    assert.deepEqual(listed(), ['5 a', '6 b']);
  }
});

test('imported ids: mail of another source is added later: the folder keeps its UIDs, and -Mirror leaves that mail', async () => {
  const { pass, folder, listed, importFrom } = await dovecotWorld();
  await pass({ INBOX: { mail: ['5 a'] } });
  const other = folderWith({});
  writeFolder(other, 'INBOX', { validity: 9, mail: ['1 other'] });
  await importFrom(other, { mirrors: true });
  await pass({}, { mirrors: true });
  assert.deepEqual([folder().uidValidity, listed()], [VALIDITY, ['5 a', '6 other']]);
});

test('imported ids: a folder that has held mail: keeps its own UIDs, but never under the old UIDVALIDITY', async () => {
  const { pass, folder, uidls, addLocal, store } = await dovecotWorld();
  await addLocal('local');
  await addLocal('gone', 'Sent');
  await remove(store, folder('Sent').id, 1);
  const [inbox, sent] = [folder().uidValidity, folder('Sent').uidValidity];
  const report = await pass({ INBOX: { mail: ['5 a'] }, Sent: { validity: sent, mail: ['1 b'] } });
  assert.deepEqual(
    report.map((line) => /resync it: .* already held mail/.test(line)),
    [true, true],
  );
  assert.equal(folder().uidValidity, inbox);
  assert.notEqual(folder('Sent').uidValidity, sent);
  assert.equal(uidls()['a'], dovecotUidl(5));
});

test('imported ids: an import fails at any request: the old UIDVALIDITY shows only with all mail, and a rerun ends it', async () => {
  const folders = { INBOX: { next: 12, mail: ['3 a', '9 b'] }, Work: { validity: 5, mail: ['4 c'] } };
  for (let failing = 1, requests = Infinity; failing <= requests; failing++) {
    const { pass, listed, folder } = await dovecotWorld();
    const failure = failing % 2 === 0 ? temporaryProblem('NotActive', 'failover') : new Problem('Stopped', 'killed');
    requests = 0;
    const onRequest = () => {
      if (++requests === failing) throw failure;
    };
    await pass(folders, { onRequest }).catch((error) => assert.equal(error, failure));
    if (folder().uidValidity === VALIDITY) assert.deepEqual([listed().length, folder().uidNext], [2, 12]);
    assert.deepEqual(await pass(folders), []);
    assert.deepEqual([folder().uidValidity, listed(), listed('Work')], [VALIDITY, ['3 a', '9 b'], ['4 c']]);
    if (requests === failing) requests = Infinity;
  }
});

test('imported ids: local mail arrives during the import: the old UIDVALIDITY never shows', async () => {
  for (const moment of ['import-messages', 'finish-folder-import']) {
    const { pass, listed, folder, addLocal } = await dovecotWorld();
    const onRequest = async (method: string) => {
      if (method === moment && !listed().some((each) => each.endsWith('local'))) await addLocal('local');
    };
    assert.match(
      String(await pass({ INBOX: { next: 9, mail: ['1 a', '2 b'] } }, { onRequest })),
      /clients will resync/,
    );
    assert.notEqual(folder().uidValidity, VALIDITY);
    assert.equal(listed().length, 3);
  }
});

test('imported ids: the old server runs during the import: renamed files come, and new mail keeps its UID', async () => {
  const { home, store, listed, importFrom } = await dovecotWorld();
  writeFolder(home, 'INBOX', { mail: ['1 a'] });
  const search = found(home);
  const file = join(home, 'cur/1600000000.M1P1.old:2,');
  renameSync(file, `${file}S`);
  writeFileSync(join(home, 'new/1600000009.M1P1.old'), mail('b'));
  appendFileSync(join(home, 'dovecot-uidlist'), '2 :1600000009.M1P1.old\n');
  const source = filesAsSource(search, { format: parseUidlFormat(DEFAULT_UIDL_FORMAT), reusesXUidl: false });
  await importMail(source, { address: ANNA, targetFolder: null }, portTo(store), () => undefined);
  assert.deepEqual(listed(), ['1 a']);
  assert.deepEqual(await importFrom(home), []);
  assert.deepEqual(listed(), ['1 a', '2 b']);
});

test('imported ids: mail was moved or deleted on the old server: moves follow, and deletions with -Mirror', async () => {
  const { pass, listed, addLocal, home, store, id } = await dovecotWorld();
  await pass({
    INBOX: { mail: ['1 moved', '2 deleted', '3 damaged', '4 stays'] },
    Work: { validity: 5, mail: ['8 w'] },
  });
  await addLocal('local');
  rmSync(join(home, '.Work'), { recursive: true });
  const folders = {
    INBOX: { mail: ['3 damaged', '4 stays'] },
    Archive: { validity: 6, mail: ['30 moved'] },
    Job: { validity: 5, mail: ['8 w'] },
  };
  assert.match(String(await pass(folders)), /^INBOX: it keeps 1 message that the old server no longer has/);
  assert.deepEqual(['Archive', 'Job', 'Work'].map(listed), [['30 moved'], ['8 w'], []]);
  assert.deepEqual(listed(), ['2 deleted', '3 damaged', '4 stays', '5 local']);
  writeFileSync(join(home, 'cur/1600000000.M1P1.old:2,'), '');
  await pass({}, { mirrors: true });
  assert.deepEqual(listed(), ['3 damaged', '4 stays', '5 local']);
  assert.equal(store.deletedItems.list(id(), 10).length, 3);
});

test('imported ids: extreme values: the counter is untouched, and never gives an old value to a new folder', async () => {
  const { pass, folder, store, id, addLocal, listed } = await dovecotWorld();
  const soon = (await store.createFolder(id(), 'Probe')).uidValidity + 4;
  const report = await pass({
    INBOX: { validity: MAX_UID, mail: ['1 a'] },
    High: { mail: [`${MAX_UID - 1} b`] },
    Soon: { validity: soon, mail: ['1 c'] },
  });
  assert.match(String(report), /^High: .* clients will resync it: they exceed/);
  await addLocal('local', 'High');
  assert.deepEqual([folder().uidValidity, listed('High')], [MAX_UID, ['1 b', '2 local']]);
  for (let round = 0; round < 4; round++) {
    await store.deleteFolder(id(), 'Soon');
    const { uidValidity } = await store.createFolder(id(), 'Soon');
    assert.ok(uidValidity !== soon && uidValidity < soon + 10);
  }
  // Clients may know UID 2 of the deleted folder.
  assert.match(String(await pass({})), /Soon: .* clients will resync it: an earlier import/);
});

test('imported ids: a takeover has moved UIDNEXT on in a folder without mail: the UIDs stay', async () => {
  const { pass, listed, world, folder } = await dovecotWorld();
  world.database.connection.exec('UPDATE folder SET uid_next = uid_next + 1000000');
  assert.deepEqual(await pass({ INBOX: { mail: ['2 a'] } }), []);
  assert.deepEqual([folder().uidValidity, listed()], [VALIDITY, ['2 a']]);
});

test('imported ids: folders share a UIDVALIDITY: a move keeps all ids, a second pass continues, a rename parts them', async () => {
  const before = await dovecotWorld();
  await before.pass({ INBOX: { mail: ['4 a Pold-1'] }, One: { mail: ['1 b'] }, Two: { mail: ['1 c'] } });
  await before.addLocal('local');
  const uidls = before.uidls();
  const { folder, listed, store, id, ...after } = await moveTo(before.store, before.mailbox.guid);
  writeFolder(before.home, 'One', { mail: ['1 b', '6 d'] });
  assert.deepEqual(await after.importFrom(before.home), []);
  const names = ['INBOX', 'One', 'Two'];
  assert.deepEqual(names.map(listed), [['4 a', '5 local'], ['1 b', '6 d'], ['1 c']]);
  assert.deepEqual(
    names.map((name) => folder(name).uidValidity),
    [VALIDITY, VALIDITY, VALIDITY],
  );
  assert.deepEqual(after.uidls(), uidls);
  await store.deleteFolder(id(), 'One');
  await store.renameFolder(id(), 'Two', 'One');
  assert.notEqual(folder('One').uidValidity, VALIDITY);
});

test('imported ids: the highest values: survive a move, and a renewal after a fork is final', async () => {
  const before = await dovecotWorld();
  const high = IMPORTED_IDS.maxUidNext - 1;
  await before.pass({ INBOX: { validity: MAX_UID, mail: [`${high} a`] } });
  const { folder, listed, store, id, addLocal, importFrom } = await moveTo(before.store, before.mailbox.guid);
  await addLocal('local');
  assert.deepEqual([folder().uidValidity, listed()], [MAX_UID, [`${high} a`, `${high + 1} local`]]);
  assert.ok((await store.createFolder(id(), 'New')).uidValidity < 2 ** 31);
  await store.renewUidValidity(folder().id);
  await importFrom(before.home, { mirrors: true });
  assert.deepEqual([folder().uidValidity < 2 ** 31, listed().length], [true, 2]);
});

test('imported ids: a restore, and an export that is imported elsewhere: the POP3 ids stay', async () => {
  const { pass, world, store, folder, uidls, addLocal } = await dovecotWorld();
  await pass({ INBOX: { mail: ['4 a Pold-1', '5 b'] } });
  await addLocal('local');
  const before = uidls();
  const backup = rebuild(world);
  await remove(store, folder().id, 4);
  const saved = backupMail({ queries: new Queries(backup.database), packs: backup.packs }, ANNA);
  await new MailboxMerger(saved, { address: ANNA, targetFolder: null }, portTo(store)).run(() => undefined);
  assert.deepEqual(uidls(), before);

  const path = folderWith({});
  mkdirSync(path, { recursive: true });
  for (const { id, name, ids } of await foldersOf(portTo(store), ANNA)) {
    const written = new MaildirWriter(path).folder(name, ids);
    for await (const page of messagesOf(portTo(store), id)) for (const message of page) written.add(message);
    written.close();
  }
  const { store: other } = await emptyStore();
  await makeMailbox(other, 'bo@example.test');
  await makeMailbox(other, ANNA);
  assert.deepEqual(await viewOf(other).importFrom(path), []);
  assert.deepEqual(viewOf(other).uidls(), before);
  assert.notEqual(viewOf(other).folder().uidValidity, VALIDITY);
});

test('imported ids: any history of both servers: after an import no UID means two messages, and nothing is doubled', async () => {
  const steps = fc.array(fc.constantFrom('deliver', 'drop', 'number', 'delete', 'local', 'import', 'mirror'), {
    minLength: 8,
    maxLength: 16,
  });
  const property = fc.property(steps, async (history) => {
    const { pass, listed, folder, addLocal, uidls } = await dovecotWorld();
    let old: { uid: number | undefined; subject: string }[] = [];
    const given = new Map<number, string>();
    const number = (subject: string) => ({ uid: given.set(given.size + 1, subject).size, subject });
    const shown = new Map<string, string>();
    for (const [index, step] of [...history, 'mirror'].entries()) {
      if (step === 'deliver') old.push(number(`m${index}`));
      else if (step === 'drop') old.push({ uid: undefined, subject: `m${index}` });
      else if (step === 'number')
        old = [...old.filter(({ uid }) => uid), ...old.filter(({ uid }) => !uid).map(({ subject }) => number(subject))];
      else if (step === 'delete') old.shift();
      else if (step === 'local') await addLocal(`local${index}`);
      else
        await pass(
          { INBOX: { next: given.size + 1, mail: old.map(({ uid = '-', subject }) => `${uid} ${subject}`) } },
          { mirrors: step === 'mirror' },
        );
      const isChecked = folder().uidValidity === VALIDITY && (step === 'import' || step === 'mirror');
      for (const [uid = '', subject = ''] of listed().map((each) => each.split(' '))) {
        const key = `${folder().uidValidity} ${uid}`;
        assert.equal(shown.get(key) ?? subject, subject);
        shown.set(key, subject);
        if (isChecked) assert.equal(given.get(Number(uid)) ?? subject, subject);
      }
    }
    const ids = uidls();
    assert.equal(new Set(Object.values(ids)).size, listed().length);
    for (const { uid, subject } of old)
      assert.equal(ids[subject], uid ? dovecotUidl(uid) : (ids[subject] ?? 'missing'));
    assert.equal(
      listed().filter((each) => each.includes('local')).length,
      history.filter((step) => step === 'local').length,
    );
  });
  await fc.assert(property, { numRuns: 20, seed: 1 });
});
