import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventsWithin } from '../hosting/confined-tracking.ts';
import { adminLimits } from '../limits.ts';
import { findMessages, type TrackingLogs } from './tracked-messages.ts';
import { conditionsOf, type Filters } from './tracking-conditions.ts';
import type { LoggedEvent } from './tracking-methods.ts';

const [ALIAS, ANNA, BO, FORWARDER] = ['orders@a.test', 'anna@a.test', 'bo@b.test', 'carl@a.test'];
const [HOME, SENDER] = ['home@far.test', 'shop@far.test'];

function event(id: string, atMs: number, kind: LoggedEvent['kind'], recipients: string[], more = {}): LoggedEvent {
  return { id, atMs, kind, sender: SENDER, recipients, ...more };
}

const EVENTS = [
  event('1', 10, 'RECEIVE', [ALIAS, BO, FORWARDER], { client: 'x', subject: 'Invoice 7', messageId: '<7@x>' }),
  event('1', 20, 'DELIVER', [ANNA], { detail: `addressed to ${ALIAS}` }),
  event('1', 20, 'DELIVER', [BO]),
  event('1', 20, 'REDIRECT', [HOME], { detail: `addressed to ${FORWARDER}` }),
  event('1', 90, 'FAIL', [HOME]),
  event('2', 30, 'RECEIVE', [ALIAS], { client: 'x', subject: 'Offer' }),
  event('2', 31, 'DISCARD', [ANNA], { detail: 'discarded by a rule' }),
];

/** The ids of the messages that are found. `domains`: of a domain administrator. */
async function found(filters: Filters, all = EVENTS, domains?: readonly string[]): Promise<string> {
  const logs: TrackingLogs<LoggedEvent> = {
    search: async (query) => {
      const { startMs = 0, endMs = Number.POSITIVE_INFINITY, limit } = query;
      const conditions = conditionsOf(query);
      const events = all
        .filter((each) => each.atMs >= startMs && each.atMs <= endMs && conditions.every(({ passes }) => passes(each)))
        .sort((one, other) => other.atMs - one.atMs);
      return { events: events.slice(0, limit), isCut: events.length > limit };
    },
    confine: domains && ((events) => eventsWithin(domains, events)),
  };
  const { events } = await findMessages(logs, { ...filters, limit: 100 });
  return [...new Set(events.map(({ id }) => id))].sort().join();
}

test('tracking: filters that lie on different events of a message: every combination finds it', async () => {
  const choices: Filters[][] = [
    [{ subject: 'invoice' }, { messageId: '7@x' }, { subject: 'invoice', messageId: '7@x' }],
    [{}, { recipients: [ANNA] }, { recipients: [ALIAS] }, { recipients: ['@a.test'] }],
    [{}, { kind: 'DELIVER' }, { kind: 'RECEIVE' }],
    [{}, { sender: SENDER }, { startMs: 5, endMs: 25 }],
  ];
  const combinations = choices.reduce((all, next) => all.flatMap((one) => next.map((other) => ({ ...one, ...other }))));
  for (const filters of combinations) assert.equal(await found(filters), '1', JSON.stringify(filters));
  assert.equal(await found({ recipients: [FORWARDER], kind: 'FAIL' }), '1');
  assert.equal(await found({ recipients: [ALIAS], kind: 'DISCARD' }), '2');
  assert.equal(await found({ subject: 'invoice', kind: 'FAIL', startMs: 80 }), '1');
});

test("tracking: a filter that only another message, another recipient or another customer's event satisfies: finds nothing", async () => {
  assert.equal(await found({ subject: 'offer', kind: 'DELIVER' }), '');
  assert.equal(await found({ subject: 'offer', recipients: [BO] }), '');
  assert.equal(await found({ recipients: [BO], kind: 'FAIL' }), '');
  assert.equal(await found({ subject: 'invoice', kind: 'FAIL', endMs: 80 }), '');
  assert.equal(await found({ subject: 'invoice', recipients: [BO] }, EVENTS, ['b.test']), '1');
  assert.equal(await found({ subject: 'invoice', recipients: [ANNA] }, EVENTS, ['b.test']), '');
});

test('tracking: filters that match more events than a response holds: an old message is still found', async () => {
  const many = (kind: LoggedEvent['kind'], recipient: string, more = {}) =>
    Array.from({ length: adminLimits.maxLogEntries + 1 }, (_, i) => event(`${kind}${i}`, 99, kind, [recipient], more));
  const all = [...EVENTS, ...many('REJECT', BO, { subject: 'Invoice' }), ...many('DELIVER', HOME)];
  assert.equal(await found({ subject: 'invoice', recipients: [ANNA] }, all), '1');
  assert.equal(await found({ recipients: [BO], kind: 'DELIVER' }, all), '1');
});

test("tracking: a rule files into another customer's folder: a domain administrator does not learn its owner", () => {
  const folderOf = (folder: string) =>
    eventsWithin(['a.test'], [event('1', 20, 'DELIVER', [ANNA], { folder })])[0]?.folder;
  assert.equal(folderOf(`Other Users/${BO}/Orders`), 'Other Users/(outside your domains)');
  for (const own of [`Other Users/${FORWARDER}/INBOX`, `People/${BO}`]) assert.equal(folderOf(own), own);
});
