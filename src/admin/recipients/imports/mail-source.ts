/** Parses the source of Import-Mailbox: a path on a host, or the address of an IMAP server. */
import { Problem } from '../../../base/problem.ts';
import type { RequestOf } from '../../../base/wire/method.ts';
import { DEFAULT_UIDL_FORMAT, parseUidlFormat } from '../../../mail/uidl-format.ts';
import type { transferMethods } from '../../transfer-methods.ts';
import { type ApplicationLogin, credentialsFor } from './application-login.ts';

const PORTS: Readonly<Record<string, number>> = { 'imaps:': 993, 'imap:': 143 };

export interface GivenLogin {
  readonly user: string | undefined;
  readonly password: string | undefined;
  /** An OAuth token, in place of the password. */
  readonly token?: string | undefined;
  readonly application?: ApplicationLogin | undefined;
  readonly acceptsAnyCertificate: boolean;
}

/** Problem('ParameterInvalid') */
export function mailSource(
  from: string,
  mailbox: string,
  login: GivenLogin,
): RequestOf<typeof transferMethods.importMailbox>['from'] {
  if (from.startsWith('/')) return { path: from };
  const url = URL.canParse(from) ? new URL(from) : undefined;
  const port = url && PORTS[url.protocol];
  if (url === undefined || port === undefined || url.hostname === '')
    throw invalid('-From must be an absolute path, or imaps:// and a server name');
  if (url.password !== '') throw invalid('a password in -From would be visible to others: use -Password');
  return {
    account: {
      // An IPv6 address is enclosed in brackets.
      host: url.hostname.replace(/^\[|\]$/g, ''),
      port: url.port === '' ? port : Number(url.port),
      isTls: url.protocol === 'imaps:',
      user: login.user ?? (url.username === '' ? mailbox : decodeURIComponent(url.username)),
      ...secretOf(login, from),
      acceptsAnyCertificate: login.acceptsAnyCertificate,
    },
  };
}

function secretOf({ password, token, application: given }: GivenLogin, from: string) {
  const application = credentialsFor(given, from);
  if (application !== undefined) return { application };
  if (password === undefined && token === undefined)
    throw invalid('-Password is missing: that of the user on the old server, or -OAuthToken in its place');
  if (password !== undefined && token !== undefined) throw invalid('give -Password or -OAuthToken, not both');
  return token === undefined ? { password } : { accessToken: bareToken(token) };
}

export type IdOptions = RequestOf<typeof transferMethods.importMailbox>['ids'];

interface GivenIds {
  readonly Mirror: boolean;
  readonly Pop3UidlFormat?: string | undefined;
  readonly Pop3ReuseXUidl: boolean;
  readonly TargetFolder?: string | undefined;
}

/** Undefined if the defaults apply. Problem('ParameterInvalid') */
export function idOptions(given: GivenIds): IdOptions {
  const { Mirror: mirrors, Pop3UidlFormat: format, Pop3ReuseXUidl: reusesXUidl } = given;
  if (!mirrors && !reusesXUidl && format === undefined) return undefined;
  const names = '-Mirror, -Pop3UidlFormat and -Pop3ReuseXUidl';
  if (given.TargetFolder !== undefined)
    throw invalid(`${names} have no effect below a -TargetFolder, where no ids are kept`);
  const uidlFormat = format ?? DEFAULT_UIDL_FORMAT;
  parseUidlFormat(uidlFormat);
  return { uidlFormat, reusesXUidl, mirrors };
}

/**
 * Checks that POP3 ids can be derived over IMAP, which shows only the UID and the UIDVALIDITY.
 * Problem('ParameterInvalid')
 */
export function checkDerivable(wishes: IdOptions): void {
  if (wishes === undefined) return;
  if (wishes.reusesXUidl || parseUidlFormat(wishes.uidlFormat)({ uid: 1, uidvalidity: 1 }) === undefined)
    throw invalid('over IMAP, POP3 ids can be derived only from the UID and the UIDVALIDITY. Import the files instead');
}

/** The token may be pasted from an identity provider's response, or from a request header (RFC 6750 2.1). */
function bareToken(text: string): string {
  const token = text.trim().replace(/^Bearer +/i, '');
  if (/^[!#-z|~]+$/.test(token)) return token;
  throw invalid('the OAuth token is the value of access_token alone, without quotes or spaces');
}

function invalid(state: string): Problem {
  return new Problem('ParameterInvalid', `Cannot run Import-Mailbox: ${state}. Get-Help Import-Mailbox says more.`);
}
