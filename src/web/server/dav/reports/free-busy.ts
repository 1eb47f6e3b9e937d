/** The free-busy-query report (RFC 4791 7.10), and a free/busy request that is posted to the outbox (RFC 6638 5). */
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { runInTurns } from '../../../../base/async/turns.ts';
import { Problem } from '../../../../base/problem.ts';
import { parseFreeBusyRequest, printFreeBusy } from '../../../../calendar/free-busy.ts';
import { type DavResponse, type Exchange, readData } from '../exchange.ts';
import { badRequest } from '../refusals.ts';
import { resourceAt, targetAt } from '../resources.ts';
import { hrefOf } from '../urls.ts';
import { childOf, documentStart, element, escaped, hrefElement, XML_TYPE, type XmlElement } from '../xml.ts';
import { timeRangeOf } from './query-elements.ts';

/** RFC 5546 3.6 */
const STATUSES = { unknown: '3.7;Invalid calendar user', unavailable: '5.1;Service unavailable' };

export async function freeBusyReport(exchange: Exchange, request: XmlElement): Promise<DavResponse> {
  const given = childOf(request, 'C:time-range');
  if (given === undefined) throw badRequest('it has no time-range');
  const range = timeRangeOf(given, badRequest);
  const periods = await exchange.dav.call('freeBusy', { ...targetAt(exchange, exchange.path), range });
  const nowMs = exchange.clock.wallMs();
  const header = { nowMs, uid: `${nowMs}-${exchange.user.guid}` };
  const body = await runInTurns(printFreeBusy(periods, range, header), yieldTurn);
  return { status: 200, headers: { 'content-type': 'text/calendar; charset=utf-8' }, body };
}

export async function postToOutbox(exchange: Exchange): Promise<DavResponse> {
  const { dav, user, clock } = exchange;
  if ((await resourceAt(exchange, exchange.path)).type !== 'outbox')
    throw new Problem('MethodNotAllowed', 'Cannot POST to this resource. Send free/busy requests to the outbox.');
  const { uid, organiser, attendees, range } = parseFreeBusyRequest(await readData(exchange, 'calendar'));
  const { principal } = await dav.call('home', { user, owner: user.guid });
  const own = [principal.address, ...principal.aliases, hrefOf('principals', user.guid)];
  if (!own.some((address) => address.toLowerCase() === bareAddress(organiser)))
    throw new Problem('valid-organizer', 'Cannot ask for free/busy time: the ORGANIZER is not one of your addresses.');
  const results = await dav.freeBusy(user, attendees.map(bareAddress), range);
  async function* body(): AsyncGenerator<string> {
    yield documentStart('C:schedule-response');
    for (const [at, attendee] of attendees.entries()) {
      const result = results[at] ?? 'unavailable';
      const header = { nowMs: clock.wallMs(), method: 'REPLY', uid, organiser, attendee };
      const isKnown = typeof result === 'object';
      const status = element('C:request-status', isKnown ? '2.0;Success' : STATUSES[result]);
      const text = isKnown && (await runInTurns(printFreeBusy(result.periods, range, header), yieldTurn));
      const data = text ? element('C:calendar-data', escaped(text)) : '';
      yield element('C:response', element('C:recipient', hrefElement(attendee)) + status + data);
    }
    yield '</C:schedule-response>\n';
  }
  return { status: 200, headers: { 'content-type': XML_TYPE }, body: body() };
}

function bareAddress(uri: string): string {
  return uri
    .trim()
    .toLowerCase()
    .replace(/^mailto:/, '');
}
