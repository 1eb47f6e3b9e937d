/** Turns a failure into an HTTP status and a DAV:error that names the precondition (RFC 4918 16). */
import { isProblem, Problem, temporaryProblem } from '../../../base/problem.ts';
import { problemDetails } from '../jmap/problem-details.ts';
import type { Failure } from '../jmap/user-requests.ts';
import { documentOf, element, escaped, XML_TYPE } from './xml.ts';

/** A refusal whose precondition has content, or whose status depends on the request. */
export class Refusal extends Problem {
  readonly details: { readonly status?: number; readonly xml?: string; readonly headers?: Failure['headers'] };

  constructor(code: string, message: string, details: Refusal['details']) {
    super(code, message);
    this.details = details;
  }
}

/** Other codes in lower case are preconditions of CalDAV or CardDAV. Without a name, one in our namespace is used. */
const BY_CODE: Readonly<Record<string, readonly [status: number, precondition?: string]>> = {
  XmlInvalid: [400],
  DavDisabled: [403],
  NotPermitted: [403, 'D:need-privileges'],
  NameInvalid: [403],
  ObjectNameInvalid: [403],
  CollectionNameInvalid: [403],
  SyncTokenInvalid: [403, 'D:valid-sync-token'],
  CollectionExists: [403, 'D:resource-must-be-null'],
  MailboxNotFound: [404, 'H:not-found'],
  CollectionNotFound: [404, 'H:not-found'],
  FolderNotFound: [404, 'H:not-found'],
  ObjectNotFound: [404, 'H:not-found'],
  MethodNotAllowed: [405],
  ParentMissing: [409],
  RoomBooked: [409],
  PreconditionFailed: [412],
  RequestTooLarge: [413],
  MediaTypeUnsupported: [415],
  DestinationForeign: [502],
  MailboxFull: [507, 'D:quota-not-exceeded'],
  FolderFull: [507, 'D:quota-not-exceeded'],
  CollectionFull: [507, 'D:quota-not-exceeded'],
  TooManyCollections: [507, 'D:quota-not-exceeded'],
  PropertiesTooLarge: [507, 'D:quota-not-exceeded'],
  'addressbook-collection-location-ok': [403, 'CARD:addressbook-collection-location-ok'],
  'calendar-collection-location-ok': [403, 'C:calendar-collection-location-ok'],
  'default-calendar-needed': [403, 'C:default-calendar-needed'],
  'no-protected-ace-conflict': [403, 'D:no-protected-ace-conflict'],
  'number-of-matches-within-limits': [507, 'D:number-of-matches-within-limits'],
  'propfind-finite-depth': [403, 'D:propfind-finite-depth'],
  'supported-report': [403, 'D:supported-report'],
  'valid-resourcetype': [403, 'D:valid-resourcetype'],
  'valid-scheduling-message': [400, 'C:valid-scheduling-message'],
};

/** No RFC has an element for the message. Apple's server uses this one, and any other may count as a precondition. */
const DESCRIPTION = '{http://twistedmatrix.com/xml_namespace/dav/}error-description';

/** `isCardDav`: both protocols have preconditions such as no-uid-conflict, each in its own namespace. */
export function describeFailure(error: unknown, isCardDav: boolean): Failure {
  const { status, precondition, message } = classify(error, isCardDav);
  const details = error instanceof Refusal ? error.details : {};
  const xml = element(precondition, details.xml) + element(DESCRIPTION, escaped(message));
  const headers = { 'content-type': XML_TYPE, ...details.headers };
  return { status: details.status ?? status, headers, body: documentOf('D:error', xml) };
}

function classify(error: unknown, isCardDav: boolean): { status: number; precondition: string; message: string } {
  // The failed read has started a repair from another copy.
  const isDamaged = isProblem(error, 'BodyDamaged');
  const { status, detail } = problemDetails(isDamaged ? temporaryProblem('Busy', 'It is damaged') : error);
  if (!isProblem(error)) return { status, precondition: 'H:internal-error', message: detail };
  const { code, message } = error;
  const ownName = `H:${code.replace(/(?<=.)[A-Z]/g, '-$&').toLowerCase()}`;
  const known = Object.hasOwn(BY_CODE, code) ? BY_CODE[code] : undefined;
  if (known !== undefined) return { status: known[0], precondition: known[1] ?? ownName, message };
  if (/^[a-z-]+$/.test(code)) return { status: 403, precondition: `${isCardDav ? 'CARD' : 'C'}:${code}`, message };
  const precondition = status < 500 ? ownName : status === 503 ? 'H:unavailable' : 'H:internal-error';
  return { status, precondition, message: detail };
}

export function badRequest(state: string): Problem {
  return new Problem('RequestInvalid', `Cannot read the request: ${state}.`);
}

export function notFound(): Problem {
  return new Problem('NotFound', 'Cannot find the resource: it does not exist, or you have no access to it.');
}

export function notPermitted(action: string, state: string): Problem {
  return new Problem('NotPermitted', `Cannot ${action}: ${state}.`);
}
