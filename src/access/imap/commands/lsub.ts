/**
 * LSUB (RFC 3501 6.3.9): subscribed names. With `%`, a name above a subscribed one that is not itself subscribed is
 * shown as \Noselect, so that the client can descend into it.
 */
import { compileListPattern } from '../../../mail/list-pattern.ts';
import { isOthers } from '../../../mail/mailbox-name.ts';
import { listFolders } from '../../../mailbox/account/folder-list.ts';
import { type Completion, defineCommand, ownMailbox } from '../command.ts';
import type { SessionContext } from '../session-context.ts';
import { decodeName, printListed } from '../syntax/folder-name.ts';

async function run(session: SessionContext, pattern: string): Promise<Completion> {
  const fits = compileListPattern(pattern);
  const showsAbove = pattern.endsWith('%');
  const others = session.account.subscriptions().some(isOthers) ? await session.remote.list() : undefined;
  for (const { name, subscribed, hasSubscribedBelow } of listFolders(session.account, others)) {
    if ((subscribed || (showsAbove && hasSubscribedBelow)) && fits(name)) {
      session.out.text(`${printListed(session, 'LSUB', subscribed ? [] : ['\\Noselect'], name)}\r\n`);
    }
    await session.out.flushIfLarge();
    if (session.slice.isOver()) await session.slice.step();
  }
  return {};
}

export const lsub = defineCommand({
  name: 'LSUB',
  parse: (args) => decodeName(args, args.astring()) + decodeName(args, args.listPattern()),
  folderName: ownMailbox,
  run,
});
