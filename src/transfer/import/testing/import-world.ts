/** A mailbox on a real store, and imports into it. */
import { handlersOver } from '../../../mailbox/testing/handlers.ts';
import { ANNA, idOf, rulesWorld } from '../../../store/testing/rules-world.ts';
import { readFound } from '../found-mail.ts';
import { ImportedBefore } from '../import-history.ts';
import { importMail, type OldMail, type OldMessage } from '../import-mail.ts';
import { folderWith, found } from './old-files.ts';

export async function importWorld() {
  const world = await rulesWorld({});
  const { store } = world;
  const id = idOf(world, ANNA);
  const handlers = handlersOver(store);
  const ask = async (method: string, body: Uint8Array) =>
    Buffer.from((await handlers[method]?.(Buffer.from(body), '')) ?? []);
  const notes = `${folderWith({})}/imported.json`;
  const bring = <M extends OldMessage>(source: OldMail<M>, targetFolder: string | null = null) => {
    const port = { ask, rest: () => Promise.resolve() };
    return importMail(source, { address: ANNA, targetFolder }, port, () => undefined, new ImportedBefore(notes));
  };
  return {
    world,
    store,
    id,
    bring,
    /** Resolves to the reasons in the report. */
    bringFiles: async (path: string, targetFolder: string | null = null) => {
      const tally = found(path);
      const { messages, folders, scripts } = tally;
      const { report } = await bring({ messages, folders, scripts, tally, read: readFound }, targetFolder);
      return report.map(({ why }) => why);
    },
    /** The folders that a new mailbox lacks. An unsubscribed one is in brackets, and always listed. */
    folders: () =>
      store
        .folders(id)
        .filter(({ name, specialUse, subscribed }) => !subscribed || (specialUse === null && name !== 'INBOX'))
        .map(({ name, subscribed }) => (subscribed ? name : `(${name})`))
        .sort(),
    scripts: () => store.scripts.of(id),
  };
}
