/** CREATE (RFC 3501 6.3.3), with a special use (RFC 6154 3). */
import { SPECIAL_USES, specialUseCalled } from '../../../mail/mailbox-name.ts';
import type { Folder, SpecialUse } from '../../../store/mail-types.ts';
import { type Completion, defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import type { SessionContext } from '../session-context.ts';
import { newFolderName, readFolderName, sendRespelled, spellingToKeep } from '../syntax/folder-name.ts';
import { mailboxIdCode } from '../syntax/object-ids.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { ImapSyntaxError } from '../wire/token.ts';

/** Parses `(USE (\Sent))`. Returns the special uses in upper case, without duplicates. */
function readUses(args: ArgumentReader): readonly string[] {
  if (args.atEnd) return [];
  const uses = args.list(() => {
    if (args.keyword() !== 'USE') throw new ImapSyntaxError('Unknown option of CREATE');
    return args.list(() => args.keyword());
  });
  if (uses.flat().some((use) => !use.startsWith('\\'))) throw new ImapSyntaxError('Not a special use');
  return [...new Set(uses.flat())];
}

function useOf(wanted: readonly string[]): SpecialUse | undefined {
  const use = specialUseCalled(wanted[0]);
  if (wanted.length <= (use === undefined ? 0 : 1)) return use;
  throw new CommandRefused('USEATTR', `A folder can have only one special use, one of ${SPECIAL_USES.join(' ')}`);
}

export const create = defineCommand({
  name: 'CREATE',
  parse: (args) => ({ name: readFolderName(args), uses: readUses(args) }),
  folderName: ({ name }) => name,
  run: async (session, { name, uses }) => {
    const asked = newFolderName(name);
    const folder = await session.account.createFolder(spellingToKeep(session, asked), session.once, useOf(uses));
    sendRespelled(session, asked);
    return created(session, folder);
  },
  done: (session, { name }) => {
    const uidValidity = session.store.responseTo(session.once)?.uidValidity;
    if (!uidValidity) return {};
    sendRespelled(session, newFolderName(name));
    return created(session, { mailboxId: session.account.newFolderPlace(newFolderName(name)).mailboxId, uidValidity });
  },
});

/** RFC 8474 4.1 */
function created({ store }: SessionContext, folder: Pick<Folder, 'mailboxId' | 'uidValidity'>): Completion {
  return { code: mailboxIdCode(store, folder) };
}
