/**
 * Reads and extends the text of SPF records (RFC 7208). It evaluates nothing: that takes DNS, and is done by
 * `InternetProbes.spfResults`.
 */
import { AddressSet } from '../../base/wire/address-set.ts';

const ALL = /^[-+~?]?all$/i;
const NETWORK = /^\+?ip[46]:(.*)$/i;
const MODIFIER = /^[a-z][\w.-]*=/i;
const EXCLUSION = /^[-~?]/;

/** Receivers ignore every other text, such as one with a leading blank or `v=spf1;` (RFC 7208 4.5). */
export function isSpf(text: string): boolean {
  return /^v=spf1( |$)/i.test(text);
}

export function termsOf(text: string): readonly string[] {
  return text.split(' ').filter(Boolean).slice(1);
}

/** Whether the record can authorise a server other than those that `own` names. */
export function namesOtherSenders(text: string, own: string): boolean {
  const known = termsOf(own);
  return termsOf(text).some((term) => !EXCLUSION.test(term) && !known.includes(term) && !/^exp=/i.test(term));
}

/**
 * One record that authorises all that the `published` ones do, and the networks of `own`. These come first, because
 * the first match decides, and they use none of the ten DNS lookups.
 */
export function extendedSpf(published: readonly string[], own: string): string {
  const [only, second] = published;
  if (only === undefined) return own;
  const terms = second === undefined ? termsOf(only) : mergedTerms(published);
  const end = terms.findIndex((term) => EXCLUSION.test(term) || ALL.test(term));
  const leading = end === -1 ? terms : terms.slice(0, end);
  const covered = new AddressSet(leading.flatMap((term) => NETWORK.exec(term)?.[1] ?? []));
  const missing = termsOf(own).filter((term) => NETWORK.test(term) && !covered.has(term.slice('ip4:'.length)));
  return missing.length === 0 && second === undefined ? only : ['v=spf1', ...missing, ...terms].join(' ');
}

/** A record has room for one redirect and one `all`. Of several endings, the mildest one loses no mail. */
function mergedTerms(texts: readonly string[]): readonly string[] {
  const terms = texts.flatMap(termsOf).map((term) => term.replace(/^redirect=/i, 'include:'));
  const mechanisms = terms.filter((term) => !ALL.test(term) && !MODIFIER.test(term));
  const isStrict = texts.every((text) => termsOf(text).some((term) => term.toLowerCase() === '-all'));
  return [...new Set(mechanisms), isStrict ? '-all' : '~all'];
}
