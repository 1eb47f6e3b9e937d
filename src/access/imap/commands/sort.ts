/** SORT and UID SORT (RFC 5256 3), with DISPLAYFROM and DISPLAYTO (RFC 5957) and with RETURN (RFC 5267 3). */
import type { SortName } from '../../../mail/search/sort-keys.ts';
import { type SortCriterion, sortMessages } from '../../../mailbox/account/folder-order.ts';
import { type CommandDefinition, defineCommand } from '../command.ts';
import type { Numbering } from '../message-set.ts';
import { readCriteria } from '../search/search-criteria.ts';
import { answerSearch, readReturns } from '../search/search-response.ts';
import type { ArgumentReader } from '../wire/arguments.ts';
import { ImapSyntaxError } from '../wire/token.ts';

const NAMES: readonly SortName[] = [
  'arrival',
  'cc',
  'date',
  'from',
  'size',
  'subject',
  'to',
  'displayFrom',
  'displayTo',
];
const names = new Map(NAMES.map((name) => [name.toUpperCase(), name]));

function readSortCriteria(args: ArgumentReader): readonly SortCriterion[] {
  const criteria = args.list(() => {
    const isReverse = args.accepts('REVERSE');
    const name = names.get(args.keyword());
    if (name === undefined) throw new ImapSyntaxError('Unknown sort key');
    return { name, isReverse };
  });
  if (criteria.length === 0) throw new ImapSyntaxError('A sort key is missing');
  return criteria;
}

function define(name: string, numbering: Numbering): CommandDefinition {
  return defineCommand({
    name,
    needsSelected: true,
    announcement: numbering === 'uid' ? 'all' : 'withoutExpunge',
    parse: (args) => ({
      returns: readReturns(args),
      sortCriteria: readSortCriteria(args),
      criteria: readCriteria(args, args.astring()),
    }),
    run: async (session, { returns, sortCriteria, criteria }) => {
      const order = (uids: Uint32Array) => sortMessages(session.account, session.selectedFolder(), uids, sortCriteria);
      await answerSearch(session, { name: 'SORT', numbering, returns, criteria, order });
      return {};
    },
  });
}

export const sort = define('SORT', 'sequence');
export const uidSort = define('UID SORT', 'uid');
