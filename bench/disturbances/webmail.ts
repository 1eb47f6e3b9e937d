/** Disturbances by the webmail's own requests: its imports, exports and listings of calendars and contacts. */
import { DAY_MS } from '../../src/base/units.ts';
import { calendarActionLimits } from '../../src/web/server/self-service/calendar/limits.ts';
import { contactsFile, eventsFile, manyContacts, manyEvents } from './calendar-data.ts';
import { withStaff } from './mailboxes.ts';
import { type Disturbance, type Disturbances, type Place, userWith, web } from './place.ts';

const JSON_TYPE = { 'content-type': 'application/json' };

export const webmail: Disturbances = {
  'import and export of 50,000 events': transfers('calendar', 'ics', eventsFile),
  'import of 50,000 contacts, and export as CSV': transfers('addressBook', 'csv', contactsFile),
  '5,000 events of 62 days': listsEvents,
  'all pages of 50,000 contacts': listsPages(manyContacts, 'contacts', (owner) => ({
    collection: { owner, kind: 'addressBook', name: 'default' },
  })),
  'all pages of the address list of 10,000 users': listsPages(withStaff, 'address-list', () => ({})),
};

async function logIn(own: Place) {
  const login = JSON.stringify({ name: own.user, password: own.password });
  const authorization = `Bearer ${JSON.parse(await web(own, 'POST', '/my/log-in', login, JSON_TYPE)).session}`;
  const act = async (name: string, input: object) =>
    JSON.parse(await web(own, 'POST', `/my/${name}`, JSON.stringify(input), { authorization, ...JSON_TYPE }));
  return { authorization, act, guid: String((await act('mailbox', {})).guid) };
}

function transfers(kind: string, format: string, file: () => string): Disturbance {
  return async (place, begin) => {
    const own = await userWith(place, `uploaded-${format}`);
    const [{ authorization }, text, query] = [await logIn(own), file(), `kind=${kind}&name=default`];
    const headers = { authorization, 'content-type': 'application/octet-stream' };
    begin();
    const report = await web(own, 'POST', `/transfer/import?${query}`, text, headers);
    if (JSON.parse(report).skippedCount !== 0) throw new Error(`The import is incomplete: ${report.slice(0, 500)}`);
    await web(own, 'GET', `/transfer/export?${query}&format=${format}`, '', { authorization });
  };
}

async function listsEvents(place: Place, begin: () => void): Promise<void> {
  const { act, guid: owner } = await logIn(await manyEvents(place));
  const startMs = Math.floor(Date.now() / DAY_MS) * DAY_MS;
  const range = { startMs, endMs: startMs + calendarActionLimits.rangeMs };
  begin();
  await act('events', { collection: { owner, kind: 'calendar', name: 'default' }, zone: 'Europe/Berlin', range });
}

function listsPages(
  user: (place: Place) => Promise<Place>,
  name: string,
  input: (guid: string) => object,
): Disturbance {
  return async (place, begin) => {
    const { act, guid } = await logIn(await user(place));
    begin();
    for (let page = await act(name, input(guid)); page.hasMore;)
      page = await act(name, { ...input(guid), token: page.token });
  };
}
