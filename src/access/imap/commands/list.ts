/**
 * LIST (RFC 3501 6.3.8), extended (RFC 5258), with SPECIAL-USE (RFC 6154) and STATUS (RFC 5819). The attributes that
 * cost nothing here (children, special use) are always sent; RETURN adds subscriptions and STATUS.
 */
import { compileListPattern } from '../../../mail/list-pattern.ts';
import { parentNames } from '../../../mail/mailbox-name.ts';
import { type ListedFolder, listFolders } from '../../../mailbox/account/folder-list.ts';
import type { SessionLimits } from '../../limits.ts';
import { type Completion, defineCommand, ownMailbox } from '../command.ts';
import { enableCondstore } from '../selected-folder.ts';
import type { SessionContext } from '../session-context.ts';
import { printStatus, readStatusItems } from '../status-items.ts';
import { decodeName, mayMatchOthers, printListed, specialUseOf } from '../syntax/folder-name.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { ImapSyntaxError } from '../wire/token.ts';

interface ListArguments {
  readonly select: ReadonlySet<string>;
  readonly patterns: readonly string[];
  readonly returns: ReadonlySet<string>;
  readonly status: readonly string[];
  /** Whether the client only asks for the hierarchy separator: an empty pattern, in the basic form of LIST. */
  readonly asksSeparator: boolean;
}

const selectOptions = new Set(['SUBSCRIBED', 'REMOTE', 'RECURSIVEMATCH', 'SPECIAL-USE']);
const returnOptions = new Set(['SUBSCRIBED', 'CHILDREN', 'SPECIAL-USE', 'STATUS']);

function parse(args: ArgumentReader, limits: SessionLimits): ListArguments {
  const select = args.peekKind() === 'open' ? readOptions(args, selectOptions) : new Set<string>();
  // RFC 5258 3.1: RECURSIVEMATCH modifies another option and means nothing without one.
  if (select.has('RECURSIVEMATCH') && !select.has('SUBSCRIBED'))
    throw new ImapSyntaxError('RECURSIVEMATCH requires SUBSCRIBED');
  const reference = decodeName(args, args.astring());
  const isList = args.peekKind() === 'open';
  const patterns = isList ? args.list(() => args.listPattern()) : [args.listPattern()];
  if (patterns.length === 0 || patterns.length > limits.listPatterns)
    throw new ImapSyntaxError('Invalid number of patterns');
  let status: readonly string[] = [];
  let returns: ReadonlySet<string> = new Set();
  if (args.accepts('RETURN')) {
    returns = readOptions(args, returnOptions, () => {
      status = readStatusItems(args);
    });
  }
  const asksSeparator = !isList && select.size === 0 && patterns[0] === '';
  return {
    select,
    patterns: patterns.map((pattern) => reference + decodeName(args, pattern)),
    returns,
    status,
    asksSeparator,
  };
}

function readOptions(args: ArgumentReader, known: ReadonlySet<string>, onStatus?: () => void): ReadonlySet<string> {
  const options = args.list(() => {
    const option = args.keyword();
    if (!known.has(option)) throw new ImapSyntaxError('Unknown option');
    if (option === 'STATUS') onStatus?.();
    return option;
  });
  return new Set(options);
}

async function run(session: SessionContext, args: ListArguments): Promise<Completion> {
  if (args.asksSeparator) {
    session.out.text('* LIST (\\Noselect) "/" ""\r\n');
    return {};
  }
  const patterns = args.patterns.map(compileListPattern);
  const fitting: ListedFolder[] = [];
  const aboveLeftOut = new Set<string>();
  // No special use of another user's folder is shown, so such a list needs no other storage group.
  const needsOthers = !args.select.has('SPECIAL-USE') && args.patterns.some(mayMatchOthers);
  const others = needsOthers ? await session.remote.list(args.status) : undefined;
  for (const listed of listFolders(session.account, others)) {
    if (patterns.some((fits) => fits(listed.name))) fitting.push(listed);
    else if (args.select.has('RECURSIVEMATCH') && isSelected(listed, args, session))
      for (const name of parentNames(listed.name.normalize('NFC'))) aboveLeftOut.add(name);
    if (session.slice.isOver()) await session.slice.step();
  }
  for (const listed of fitting) {
    // RFC 5258 3.5: an unselected name is listed only if it has selected descendants that the response omits.
    const standsForOthers = aboveLeftOut.has(listed.name.normalize('NFC'));
    if (standsForOthers || isSelected(listed, args, session)) await print(session, listed, args);
    await session.out.flushIfLarge();
    if (session.slice.isOver()) await session.slice.step();
  }
  return {};
}

function isSelected(
  { folder, subscribed, isOnlyName, elsewhere }: ListedFolder,
  { select }: ListArguments,
  session: SessionContext,
): boolean {
  if (select.has('SPECIAL-USE') && specialUseOf(session, folder) === null) return false;
  return select.has('SUBSCRIBED') ? subscribed : (folder ?? elsewhere) !== undefined || isOnlyName;
}

async function print(session: SessionContext, listed: ListedFolder, args: ListArguments): Promise<void> {
  const childInfo = args.select.has('RECURSIVEMATCH') && listed.hasSubscribedBelow;
  const info = childInfo ? ' ("CHILDINFO" ("SUBSCRIBED"))' : '';
  session.out.text(`${printListed(session, 'LIST', attributesOf(listed, args, session), listed.name)}${info}\r\n`);
  if (args.status.length > 0 && listed.folder !== undefined && session.account.rightsIn(listed.folder).includes('r')) {
    session.out.text(await printStatus(session, listed.folder, args.status));
  } else if (listed.elsewhere?.status) {
    if (args.status.includes('HIGHESTMODSEQ')) enableCondstore(session);
    session.out.text(listed.elsewhere.status);
  }
}

function attributesOf(listed: ListedFolder, { select, returns }: ListArguments, session: SessionContext): string[] {
  const attributes = [listed.isOnlyName ? '\\Noselect' : (listed.folder ?? listed.elsewhere) ? '' : '\\NonExistent'];
  attributes.push(listed.hasChildren ? '\\HasChildren' : '\\HasNoChildren');
  attributes.push(specialUseOf(session, listed.folder) ?? '');
  const tellsSubscription = select.has('SUBSCRIBED') || returns.has('SUBSCRIBED');
  if (tellsSubscription && listed.subscribed) attributes.push('\\Subscribed');
  return attributes.filter(Boolean);
}

export const list = defineCommand({ name: 'LIST', parse, folderName: ownMailbox, run });
