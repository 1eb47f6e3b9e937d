/**
 * Reads the URI of a notification (RFC 5436, RFC 6068). Of its fields only to, cc, subject and body are used: the
 * notification is signed as ours, so a script chooses none of its other header fields.
 */
import { formatAddress, parseAddress } from '../address.ts';
import { sieveLimits } from './limits.ts';
import { ScriptError, shown } from './script-error.ts';

export interface Mailto {
  readonly to: readonly string[];
  readonly cc: readonly string[];
  readonly subject: string | undefined;
  readonly body: string | undefined;
}

const SCHEME = /^mailto:/i;

/** Problem('ScriptInvalid') */
export function parseMailto(uri: string): Mailto {
  if (!SCHEME.test(uri)) throw new ScriptError(`${shown(uri)} is not a mailto: URI, and no other method is supported`);
  if (uri.length > sieveLimits.notificationCharacters)
    throw new ScriptError(
      `the URI of a notification can have at most ${sieveLimits.notificationCharacters} characters`,
    );
  if (/[\s\p{Cc}<>"]|%(?![\da-f]{2})/iu.test(uri))
    throw new ScriptError(`${shown(uri)} has a character that must be percent-encoded, such as %20 for a space`);
  const [path, query] = splitAt(uri.replace(SCHEME, ''), '?');
  const fields = (query === '' ? [] : query.split('&')).map((field) => splitAt(field, '='));
  const byName = Map.groupBy(fields, ([name]) => decoded(name).toLowerCase());
  const valuesOf = (name: string): string[] => byName.get(name)?.map(([, value]) => value) ?? [];
  const [to, cc] = [[path, ...valuesOf('to')].flatMap(addressesIn), valuesOf('cc').flatMap(addressesIn)];
  checkNotifiedCount(to.length + cc.length);
  const [subject, body] = ['subject', 'body'].map((name) => valuesOf(name).map(decoded)[0]);
  return { to, cc, subject, body };
}

export function isMailto(uri: string): boolean {
  try {
    parseMailto(uri);
    return true;
  } catch (error) {
    if (error instanceof ScriptError) return false;
    throw error;
  }
}

export function checkNotifiedCount(count: number): void {
  if (count > sieveLimits.notifiedAddresses)
    throw new ScriptError(`at most ${sieveLimits.notifiedAddresses} addresses can be notified of a message`);
}

/** The modifier :encodeurl (RFC 5435 6). A long result ends with a whole character, so that it stays valid in a URI. */
export function percentEncoded(text: string, maxCharacters: number): string {
  let result = '';
  for (const character of text) {
    const isUnreserved = /[\w.~-]/.test(character);
    const next = isUnreserved ? character : Buffer.from(character).toString('hex').toUpperCase().replace(/../g, '%$&');
    if (result.length + next.length > maxCharacters) break;
    result += next;
  }
  return result;
}

function splitAt(text: string, mark: string): readonly [string, string] {
  const at = text.indexOf(mark);
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

/** RFC 2368 separated addresses with an encoded comma, and Pigeonhole accepts both forms. */
function addressesIn(list: string): readonly string[] {
  const texts = list === '' ? [] : decoded(list).split(',');
  checkNotifiedCount(texts.length);
  return texts.map((text) => {
    const address = /\p{Cc}/u.test(text) ? undefined : parseAddress(text.trim());
    if (address === undefined) throw new ScriptError(`${shown(text)} is not a mail address`);
    return formatAddress(address);
  });
}

function decoded(text: string): string {
  return text.replace(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());
}
