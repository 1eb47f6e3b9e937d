import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Problem } from '../../base/problem.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import type { StorageGroup } from '../../store/storage-group.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { move, THERE } from '../../store/testing/store-moves.ts';
import { makeMailbox, makeWorld, newMessage, rebuild, type World } from '../../store/testing/store-world.ts';
import { writeExportedFiles } from '../export/exported-files.ts';
import { filesOf } from '../export/mailbox-reader.ts';
import { type MailboxRestore, restoreMailbox } from './restore-mailbox.ts';

const [ANNA, RENAMED] = ['anna@example.test', 'berg@example.test'];

const worldOf = (epoch: number) => makeWorld({ seed: epoch, journal: new MemoryJournal({ epoch }) });

function portTo(store: StorageGroup, before: (method: string) => Promise<void> = async () => undefined) {
  const ask = async (method: string, body: Uint8Array): Promise<Buffer> => {
    await before(method);
    return Buffer.from((await handlersOver(store)[method]?.(Buffer.from(body), 'node1')) ?? []);
  };
  return { ask, rest: () => Promise.resolve() };
}

/** The storage groups as they are now. A name without a world has no backup that is old enough. */
function backupsOf(worlds: Readonly<Record<string, World | undefined>>) {
  const copies = new Map(Object.entries(worlds).map(([name, world]) => [name, world && rebuild(world)]));
  const opened: string[] = [];
  const open = async (name: string) => {
    opened.push(name);
    const copy = copies.get(name);
    if (copy === undefined) throw new Problem('BackupMissing', 'Cannot restore: there is no backup.');
    return { ...copy, lsn: copy.database.appliedLsn, close: () => undefined };
  };
  return { storageGroups: Object.keys(worlds), open, opened };
}

/** As Restore-Mailbox orders it without -SourceMailbox. */
function orderFor(store: StorageGroup, address: string): MailboxRestore {
  const guid = store.mailboxByAddress(address)?.guid;
  return { address, guid, source: address, sourceGuid: guid, targetFolder: null };
}

async function story() {
  const world = worldOf(1);
  const { mailbox, inbox } = await makeMailbox(world.store, ANNA);
  await world.store.append(inbox.id, [newMessage('diagnosis')]);
  return { world, store: world.store, mailbox, inbox };
}

const quiet = (): void => undefined;
const countIn = (store: StorageGroup, address: string) =>
  store.settings.quota(store.mailboxByAddress(address)?.id ?? 0).usedMessages;

test("restore: a newcomer has the address: he gets his predecessor's mail only if the source is named, as the error says", async () => {
  const { world, store, mailbox } = await story();
  const before = backupsOf({ First: world });
  await store.recipients.remove(mailbox.id);
  const between = backupsOf({ First: world });
  await makeMailbox(store, ANNA);
  const message = new RegExp(`-SourceMailbox ${mailbox.guid}`);
  for (const backups of [before, between])
    await assert.rejects(restoreMailbox(orderFor(store, ANNA), backups, portTo(store), quiet), { message });
  assert.equal(countIn(store, ANNA), 0);
  for (const [source, backups] of [[ANNA, before] as const, [mailbox.guid, between] as const]) {
    const order = { ...orderFor(store, ANNA), source, sourceGuid: undefined };
    assert.equal((await restoreMailbox(order, backups, portTo(store), quiet)).inBackup, 1);
  }
});

test('restore: renamed and moved since: it is found in the backup that has it, and not in the source of its move', async () => {
  const { world, store, mailbox } = await story();
  const [there, other] = [worldOf(2), worldOf(3)];
  await makeMailbox(there.store, 'bo@example.test');
  const earlier = backupsOf({ Newer: undefined, [THERE]: there, First: world });
  await store.recipients.rename(mailbox.id, { address: RENAMED, removed: [ANNA] });
  await move(store, there.store, mailbox.guid);
  const restore = (backups: ReturnType<typeof backupsOf>) =>
    restoreMailbox(orderFor(there.store, RENAMED), backups, portTo(there.store), quiet);
  assert.equal((await restore(earlier)).alreadyThere, 1);
  const later = backupsOf({ First: world, Other: other, [THERE]: there });
  await restore(later);
  assert.deepEqual(later.opened, ['First', THERE]);
  await assert.rejects(restore(backupsOf({ First: world })), { message: new RegExp(`it was in ${THERE}`) });
  await assert.rejects(restore(backupsOf({ First: undefined })), { code: 'BackupMissing' });
});

test('restore: the address changes hands at any request: the newcomer gets nothing', async () => {
  for (const at of ['mailbox-contents', 'import-messages', 'subscribe', 'restore-mailbox-data'])
    for (const isRenamed of [true, false]) {
      const { world, store, mailbox, inbox } = await story();
      await store.setSubscribed(mailbox.id, 'Private', true);
      await store.scripts.change(mailbox.id, () => [{ name: 'main', text: 'keep;', isActive: true }]);
      const backups = backupsOf({ First: world });
      await store.renameFolder(mailbox.id, inbox.name, 'Old');
      await store.deleteFolder(mailbox.id, 'Old');
      const order = orderFor(store, ANNA);
      const port = portTo(store, async (method) => {
        if (method !== at) return;
        if (isRenamed) await store.recipients.rename(mailbox.id, { address: RENAMED, removed: [ANNA] });
        else await store.recipients.remove(mailbox.id);
        await makeMailbox(store, ANNA);
      });
      const restored = restoreMailbox(order, backups, port, quiet);
      if (isRenamed) assert.deepEqual([(await restored).restored, countIn(store, RENAMED)], [1, 1]);
      else await assert.rejects(restored, { code: 'MailboxNotFound' });
      const id = store.mailboxByAddress(ANNA)?.id ?? 0;
      const gained = [countIn(store, ANNA), store.subscriptions(id).includes('Private'), store.scripts.of(id)];
      assert.deepEqual(gained, [0, false, []], at);
    }
});

test('restore: a missing script comes back once, inactive and under a new name; an app password does not', async () => {
  const { world, store, mailbox } = await story();
  const [thiefs, own] = ['redirect "thief@example.org";', 'keep;'].map((text) => ({
    name: 'main',
    text,
    isActive: true,
  }));
  await store.scripts.change(mailbox.id, () => [thiefs!]);
  await store.recipients.access.addAppPassword(mailbox.id, 'thief');
  const backups = backupsOf({ First: world });
  await store.data.revoke(mailbox.id);
  await store.scripts.change(mailbox.id, () => [own!]);
  await restoreMailbox({ ...orderFor(store, ANNA), targetFolder: 'Old' }, backups, portTo(store), quiet);
  assert.deepEqual(store.scripts.of(mailbox.id), [own]);
  for (let run = 0; run < 2; run++) await restoreMailbox(orderFor(store, ANNA), backups, portTo(store), quiet);
  assert.deepEqual(store.scripts.of(mailbox.id), [own, { ...thiefs, name: 'main (restored)', isActive: false }]);
  assert.deepEqual(store.recipients.access.appPasswords(mailbox.id), []);
});

test('export: scripts of any name become files of their own within the export', async (context) => {
  const { store, mailbox } = await story();
  const names = ['main', '../../outside', 'a/b', 'a_b', '語'.repeat(128)];
  await store.scripts.change(mailbox.id, () =>
    names.map((name) => ({ name, text: `# ${name}\nkeep;`, isActive: false })),
  );
  const root = mkdtempSync(join(tmpdir(), 'holdfast-scripts-'));
  context.after(() => rmSync(root, { recursive: true }));
  writeExportedFiles(root, await filesOf(portTo(store), mailbox.guid));
  const files = readdirSync(join(root, 'sieve'));
  assert.deepEqual([files.length, files.every((name) => name.endsWith('.sieve'))], [names.length, true]);
  assert.equal(readFileSync(join(root, 'sieve', 'main.sieve'), 'utf8'), '# main\nkeep;');
});

test('restore: one folder: it returns with its subfolders, also a message that another folder still has', async () => {
  const { world, store, mailbox, inbox } = await story();
  const names = ['Clients', 'Clients/Acme', 'Clients old'];
  for (const name of names) await store.append((await store.createFolder(mailbox.id, name)).id, [newMessage(name)]);
  await store.append(inbox.id, [newMessage('Clients')]);
  await store.scripts.change(mailbox.id, () => [{ name: 'main', text: 'keep;', isActive: true }]);
  const backups = backupsOf({ First: world });
  for (const name of names) await store.deleteFolder(mailbox.id, name);
  await store.scripts.change(mailbox.id, () => []);
  const restore = (folder: string) =>
    restoreMailbox({ ...orderFor(store, ANNA), folder }, backups, portTo(store), quiet);
  await assert.rejects(restore('Client'), { code: 'FolderNotFound', message: /one of .*Clients/ });
  assert.partialDeepStrictEqual(await restore('clients'), { restored: 2, alreadyThere: 0, inBackup: 2 });
  const counts = names.map((name) => store.folderByName(mailbox.id, name)?.messageCount);
  assert.deepEqual([counts, store.scripts.of(mailbox.id)], [[1, 1, undefined], []]);
});
