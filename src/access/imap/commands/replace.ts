/** REPLACE and UID REPLACE (RFC 8508): a new message and the removal of an old one, in one change. */
import { type CommandDefinition, defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { type MessageSet, type Numbering, readMessageSet, resolveMessages } from '../message-set.ts';
import { afterRemoval } from '../resync.ts';
import { refuseReadOnly } from '../selected-folder.ts';
import { readFolderName } from '../syntax/folder-name.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { untagged } from '../wire/print.ts';
import { ImapSyntaxError } from '../wire/token.ts';
import { appendTo, readMessage } from './append.ts';

function readOne(args: ArgumentReader, numbering: Numbering): MessageSet {
  if (!/^(?:\d+|\*)$/.test(args.peekAtom() ?? '')) throw new ImapSyntaxError('REPLACE takes a single message');
  return readMessageSet(args, numbering);
}

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    parse: (args) => ({ set: readOne(args, numbering), target: readFolderName(args), message: readMessage(args) }),
    run: async (session, { set, target, message }) => {
      const selected = refuseReadOnly(session.selectedFolder());
      const [uid] = resolveMessages(selected, set);
      if (uid === undefined) throw new CommandRefused('NONEXISTENT', 'No such message');
      const { code } = await appendTo(session, target, [message], { folder: selected.folder, uid });
      // APPENDUID must precede the EXPUNGE response (RFC 8508 4.3), which is sent with the updates after the command.
      if (code !== undefined) session.out.text(untagged('OK', 'Replaced', code));
      return afterRemoval(session, selected, [uid]);
    },
  });
}

export const replace = define('REPLACE', 'sequence');
export const uidReplace = define('UID REPLACE', 'uid');
