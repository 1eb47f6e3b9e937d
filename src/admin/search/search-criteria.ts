/** Turns the parameters of Search-Mailbox into the criteria that the copies test. */
import { neededLevel } from '../../base/format-levels.ts';
import { Problem } from '../../base/problem.ts';
import { formatLevelOf, mustWriteLevel } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { MAX_ALTERNATIVES } from '../../mail/limits.ts';
import type { Criteria } from '../../mail/search/criteria.ts';
import { foldForSearch } from '../../mail/search/search-fold.ts';
import { periodOf } from '../parameters/search-parameters.ts';

export interface GivenCriteria {
  readonly From?: string | undefined;
  readonly Recipients?: string[] | undefined;
  readonly Subject?: string | undefined;
  readonly MessageId?: string | undefined;
  readonly Text?: string | undefined;
  readonly Start?: string | undefined;
  readonly End?: string | undefined;
  readonly DeleteContent: boolean;
}

const OR = /\s+OR\s+/;
/** A quoted text or any other, up to the next OR. */
const ALTERNATIVE = /(?:"([^"]*)"|(.+?))(?:\s+OR\s+|$)/gy;

/**
 * Splits a text at each OR outside quotes. A text without OR is taken as it is. A deletion needs the quotes, or the
 * pasted subject "PAY NOW OR LOSE ACCESS" would delete all mail that says "pay now". Problem('ParameterInvalid')
 */
export function alternativesOf(given: GivenCriteria, name: 'Subject' | 'Text'): string[] {
  const text = given[name];
  if (text === undefined || !OR.test(text)) return text === undefined ? [] : [text];
  const parts = [...text.matchAll(ALTERNATIVE)];
  const refusal = (reason: string) => new Problem('ParameterInvalid', `Cannot use -${name}: ${reason}.`);
  if (given.DeleteContent && parts.some(([, quoted]) => quoted === undefined))
    throw refusal(
      'OR is ambiguous in a deletion. Write "one" OR "other" for either text, or "one OR other" for the phrase',
    );
  const texts = parts.map(([, quoted, plain]) => quoted ?? plain ?? '');
  if (texts.some((each) => foldForSearch(each).trim() === '')) throw refusal('a text beside OR is empty. Remove it');
  if (texts.length > MAX_ALTERNATIVES) throw refusal(`OR joins at most ${MAX_ALTERNATIVES} texts. Search twice`);
  return texts;
}

/** Whether anything but a period selects the messages. */
export function hasCriterion({ From, Recipients, Subject, MessageId, Text }: GivenCriteria): boolean {
  return (From ?? Recipients ?? Subject ?? MessageId ?? Text) !== undefined;
}

/** During an upgrade, `text` stands in for `texts`. Problem('ParameterInvalid' | 'FormatLevelTooLow') */
export function criteriaOf(given: GivenCriteria, document: RegisterDocument): Criteria {
  const [subjects, texts] = [alternativesOf(given, 'Subject'), alternativesOf(given, 'Text')];
  const { From: from, MessageId: messageId, Recipients: recipients } = given;
  if (subjects.length > 1 || texts.length > 1 || recipients !== undefined)
    mustWriteLevel(document, neededLevel.attachmentSearch, 'Cannot search with OR or -Recipients');
  const hasAttachments = texts.length > 0 && formatLevelOf(document) >= neededLevel.attachmentSearch;
  return {
    from,
    ...(subjects.length > 1 ? { subjects } : { subject: subjects[0] }),
    messageId,
    ...(hasAttachments ? { texts } : { text: texts[0] }),
    ...(recipients && { recipients }),
    ...periodOf(given.Start, given.End),
    // Deleting old mail must not empty the calendar and the address book.
    ...(given.DeleteContent && !hasCriterion(given) && { isMailOnly: true }),
  };
}
