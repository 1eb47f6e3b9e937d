/** A mailbox with calendars on a real store, and imports of Outlook files into it. */
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { present } from '../../../base/assert.ts';
import { readAll, startDavWorld, targetOf } from '../../../dav/testing/dav-world.ts';
import type { Json } from '../../../jmap/testing/jmap-world.ts';
import { named, propertySets } from '../../../mail/outlook/properties.ts';
import type { PlainItem, Values } from '../../../mail/outlook/testing/items.ts';
import { type PlainFolder, pstBytes } from '../../pst/testing/pst-writer.ts';
import { noise, note } from '../../pst/testing/sample-items.ts';
import { ImportedBefore } from '../import-history.ts';
import { importOutlookFiles, type OutlookImport } from '../outlook/import-outlook.ts';
import { folderWith, found } from './old-files.ts';

const NOTHING = { inSource: 0, imported: 0, alreadyThere: 0, leftOut: 0, report: [] };

export async function start(t: TestContext) {
  const world = await startDavWorld(t);
  const anna = await world.addUser('anna@a.test');
  const finder = present(world.finders[0], 'The world has started');
  const history = join(folderWith({}), 'imported.json');
  const ask = async (method: string, body: Uint8Array, timeoutMs: number) => {
    await finder.whenActive(10_000);
    return await present(finder.active(), 'It is active').rpc.ask(method, body, timeoutMs);
  };
  const bring = async (file: Buffer | readonly PlainFolder[], given: Partial<OutlookImport> = {}) => {
    const folder = folderWith({ 'a.pst': Buffer.isBuffer(file) ? file : pstBytes(file) });
    const port = { ask, rest: () => new Promise<void>((resolve) => setImmediate(resolve)) };
    const run = {
      target: { ...anna.user, targetFolder: null },
      port,
      before: new ImportedBefore(history),
      x500Addresses: [],
    };
    const result = await importOutlookFiles(
      found(folder).outlookFiles,
      { ...run, onProgress: () => undefined, monotonicMs: () => 0, ...given },
      NOTHING,
    );
    const report = result.report.map(({ place, why }) => `${place.slice(folder.length + 1)}: ${why}`);
    const unread = result.unread?.slice(folder.length + 1);
    return { counts: [result.imported, result.alreadyThere, result.leftOut], report, ...(unread && { unread }) };
  };
  const emails = async (): Promise<Json[]> => {
    const { ids } = await anna.call('Email/query', {});
    return (
      await anna.call('Email/get', { ids, properties: ['subject', 'keywords', 'from', 'receivedAt', 'mailboxIds'] })
    ).list;
  };
  /** The folders that have mail, or that a new mailbox lacks, with their counts. */
  const folders = () =>
    anna.store
      .folders(anna.mailbox.id)
      .filter(({ name, specialUse, messageCount }) => messageCount > 0 || (specialUse === null && name !== 'INBOX'))
      .map(({ name, messageCount }) => `${name} ${messageCount}`)
      .sort();
  /** Each event, task and contact, as its collection and the values of its lines that match. */
  const objects = async (names = /^(?:SUMMARY|FN):(.*)/gm) => {
    const { collections } = await world.client.call('home', targetOf(anna));
    const stored = collections.map(async ({ kind, name, properties }) =>
      (await readAll(world, targetOf(anna, { kind, name }))).map(
        ({ text = '' }) =>
          `${name === 'default' ? kind : properties['displayName']}: ${Array.from(text.matchAll(names), ([, value]) => value).join(' ')}`,
      ),
    );
    return (await Promise.all(stored)).flat().sort();
  };
  return { world, anna, ask, objects, bring, emails, folders };
}

export const withOne = (name: string, rest: Partial<PlainFolder> = {}): PlainFolder => ({
  name,
  items: [note(name)],
  ...rest,
});

const at = (hour: number) => new Date(Date.UTC(2026, 2, 1, hour));
export const times = {
  [named(propertySets.appointment, 0x820d)]: at(9),
  [named(propertySets.appointment, 0x820e)]: at(10),
};
export const item = (kind: string, name: string, values: Values = {}): PlainItem => ({
  values: { 26: `IPM.${kind}`, 55: name, 12289: name, 12299: noise(16, name), ...values },
});
export const folder = (name: string, kind: string, items: PlainItem[], below: PlainFolder[] = []) => ({
  name,
  values: { 13843: `IPF.${kind}` },
  items,
  folders: below,
});
