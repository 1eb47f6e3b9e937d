/** The capabilities that the server advertises. */
import { appendLimitBytes } from '../limits.ts';
import type { SessionContext } from './session-context.ts';

const ALWAYS = ['IMAP4rev1', 'LITERAL+', 'ID'];

/** Without TLS, LOGINDISABLED tells the client not to send its password (RFC 3501 6.2.3, 7.2.1). */
export function capabilitiesBeforeLogin(state: { startTls: boolean; login: boolean; scram: boolean }): string {
  const methods = ['AUTH=PLAIN', ...(state.scram ? ['AUTH=SCRAM-SHA-256'] : [])];
  const login = state.login ? ['SASL-IR', ...methods] : ['LOGINDISABLED'];
  // A client that supports only IMAP4rev2 looks for it in the greeting.
  return [...ALWAYS, 'IMAP4rev2', ...(state.startTls ? ['STARTTLS'] : []), ...login].join(' ');
}

const AFTER_LOGIN = [
  ...ALWAYS,
  'ENABLE', // RFC 5161
  'CONDSTORE', // RFC 7162
  'QRESYNC',
  'NAMESPACE', // RFC 2342
  'CHILDREN', // RFC 3348
  'LIST-EXTENDED', // RFC 5258
  'LIST-STATUS', // RFC 5819
  'SPECIAL-USE', // RFC 6154
  'UIDPLUS', // RFC 4315
  'MOVE', // RFC 6851
  'MULTIAPPEND', // RFC 3502
  'ESEARCH', // RFC 4731
  'IDLE', // RFC 2177
  'UNSELECT', // RFC 3691
  'STATUS=SIZE', // RFC 8438
  'ACL', // RFC 4314
  'RIGHTS=kxte',
  'QUOTA', // RFC 9208
  'QUOTA=RES-STORAGE',
  'QUOTA=RES-MESSAGE',
  'METADATA', // RFC 5464
  `APPENDLIMIT=${appendLimitBytes}`, // RFC 7889
  'SEARCHRES', // RFC 5182
  'WITHIN', // RFC 5032
  'SORT', // RFC 5256
  'THREAD=REFERENCES',
  'THREAD=ORDEREDSUBJECT',
  'SORT=DISPLAY', // RFC 5957
  'ESORT', // RFC 5267
  'PREVIEW', // RFC 8970
  'IMAP4rev2', // RFC 9051
  'UTF8=ACCEPT', // RFC 9755
  'BINARY', // RFC 3516
  'REPLACE', // RFC 8508
  'SAVEDATE', // RFC 8514
  'NOTIFY', // RFC 5465
  'CREATE-SPECIAL-USE', // RFC 6154
].join(' ');

export function capabilitiesAfterLogin({ frontCompresses }: SessionContext): string {
  const compress = frontCompresses ? ['COMPRESS=DEFLATE'] : []; // RFC 4978
  return [AFTER_LOGIN, ...compress, 'OBJECTID'].join(' '); // RFC 8474
}
