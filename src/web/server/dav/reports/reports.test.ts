/** The reports over real HTTP, and what happens to long and to malformed requests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryProblem } from '../../../../base/problem.ts';
import { SeededRandom } from '../../../../base/random.ts';
import { countInTurns } from '../../../../base/testing/count-in-turns.ts';
import { sampled } from '../../../../base/testing/sample.ts';
import { davLimits } from '../../../../dav/limits.ts';
import { cardText, eventText } from '../../../../dav/testing/dav-world.ts';
import { davHttpLimits } from '../limits.ts';
import { prop, serveDav, summaryOf } from '../testing/dav-http.ts';
import { documentOf, element, escaped, printElement } from '../xml.ts';
import { parseXml } from '../xml-parser.ts';

const ETAG = prop('D:getetag');
const JANUARY = 'start="20270101T000000Z" end="20270201T000000Z"';
const inEvents = (xml: string) =>
  `<C:filter><C:comp-filter name="VCALENDAR"><C:comp-filter name="VEVENT">${xml}</C:comp-filter></C:comp-filter></C:filter>`;
const byName = (text: string) =>
  `<CARD:filter><CARD:prop-filter name="FN"><CARD:text-match match-type="starts-with">${text}</CARD:text-match></CARD:prop-filter></CARD:filter>`;
const since = (token: string, more = ETAG) =>
  `<D:sync-token>${token}</D:sync-token><D:sync-level>1</D:sync-level>${more}`;
const atMost = (count: number) => `<D:limit><D:nresults>${count}</D:nresults></D:limit>${ETAG}`;
const search = (text: string) =>
  `<D:property-search>${prop('D:displayname')}<D:match>${text}</D:match></D:property-search>`;
const EXPAND =
  '<D:property name="current-user-principal"><D:property name="calendar-home-set" namespace="urn:ietf:params:xml:ns:caldav"/></D:property>';

type Answer = Awaited<ReturnType<Awaited<ReturnType<typeof serveDav>>['anna']['send']>>;

/** The last parts of the hrefs, with the status of those that have one. */
const namesIn = (answer: Answer) =>
  Object.entries(answer.listed()).map(([href, { status = '' }]) => `${href.split('/').at(-1)} ${status}`.trim());

test('DAV reports: queries and multiget: find by time and text, and return the text and hrefs unchanged', async (t) => {
  const { anna } = await serveDav(t);
  const { calendar, book, send, xml } = anna;
  const weekly = eventText('w', 'SUMMARY:Tea ]]> & \u2028 \u{1f375}', 'RRULE:FREQ=WEEKLY');
  await send('PUT', `${calendar}w@a.ics`, weekly);
  await send('PUT', `${calendar}march.ics`, eventText('m', 'DTSTART:20270301T090000Z', 'SUMMARY:Budget'));
  const query = (filter: string, data = ETAG) => xml('REPORT', calendar, 'C:calendar-query', data + inEvents(filter));
  const summary = (attributes: string) =>
    `<C:prop-filter name="summary"><C:text-match ${attributes}>budget</C:text-match></C:prop-filter>`;
  assert.deepEqual(namesIn(await query(`<C:time-range ${JANUARY}/>`)), ['w@a.ics']);
  assert.deepEqual(namesIn(await query('<C:time-range start="20270301T000000Z"/>')), ['w@a.ics', 'march.ics']);
  assert.deepEqual(namesIn(await query(summary(''))), ['march.ics']);
  const expand = `<D:prop><C:calendar-data><C:expand ${JANUARY}/></C:calendar-data></D:prop>`;
  assert.equal((await query(summary('negate-condition="yes"'), expand)).text.match(/RECURRENCE-ID/g)?.length, 4);
  assert.equal((await query(summary('collation="i;other"'))).outcome, '403 C:supported-collation');
  assert.equal((await query(summary('').repeat(40))).outcome, '403 C:supported-filter');
  for (const filter of ['<C:time-range start="20270230T000000Z"/>', '<C:time-range/>', '<C:comp-filter name="VTODO"/>'])
    assert.equal((await query(filter)).outcome, '403 C:valid-filter', filter);
  assert.equal((await xml('REPORT', book, 'C:calendar-query', inEvents(''))).outcome, '403 D:supported-report');
  const [spelled, ...missing] = [`${calendar}w%40a.ics`, `${calendar}none.ics`, `${anna.home}other/march.ics`, '/%'];
  const hrefs = [spelled, ...missing].map((href) => `<D:href>${href}</D:href>`).join('');
  assert.deepEqual((await xml('REPORT', calendar, 'C:calendar-multiget', prop('C:calendar-data') + hrefs)).listed(), {
    [spelled]: { 'C:calendar-data': weekly },
    ...Object.fromEntries(missing.map((href) => [href, { status: '404' }])),
  });
  for (const name of ['Ada', 'Adam', 'Bo']) await send('PUT', `${book}${name}`, cardText(name, name, 'NOTE:\x01'));
  const cards = (more: string) => xml('REPORT', book, 'CARD:addressbook-query', byName('ada') + more);
  assert.deepEqual(namesIn(await cards(prop('CARD:address-data'))), ['Ada', 'Adam']);
  assert.deepEqual(namesIn(await cards(atMost(1).replaceAll(/D:(?=limit|nresults)/g, 'CARD:'))), ['Ada', '507']);
});

test('DAV reports: a multiget of 3,000 hrefs: no turn parses more than a step of them', async (t) => {
  const { calendar, xml } = (await serveDav(t)).anna;
  const hrefs = Array.from({ length: 3_000 }, (_, number) => `<D:href>${calendar}event%40${number}</D:href>`);
  const [{ work, most }, decode] = [countInTurns(t), decodeURIComponent];
  t.mock.method(globalThis, 'decodeURIComponent', (text: string) => {
    if (text.startsWith('event%40')) work(1);
    return decode(text);
  });
  assert.equal(namesIn(await xml('REPORT', calendar, 'C:calendar-multiget', ETAG + hrefs.join(''))).length, 3_000);
  assert.equal(most(), davHttpLimits.objectsPerStep);
});

test('DAV reports: a vCard 4.0: is converted for a client that reads only 3.0, and for no other', async (t) => {
  const { book, send, xml } = (await serveDav(t)).anna;
  const [path, old] = [`${book}new`, cardText('old', 'Bo').replaceAll('\r\n', '\n')];
  const converted = cardText('new', 'Ada', 'N:Ada;;;;');
  const stored = converted.replace('3.0', '4.0');
  await send('PUT', path, stored);
  await send('PUT', `${book}old`, old);
  const apple = { 'user-agent': 'macOS/15.1 (24B83) AddressBookCore/2695' };
  const cases = [
    ['', {}, stored],
    ['version="3.0"', {}, converted],
    ['', apple, converted],
    ['version="4.0"', apple, stored],
  ] as const;
  for (const [version, headers, expected] of cases) {
    const request = `<D:prop><CARD:address-data ${version}/></D:prop><D:href>new</D:href><D:href>old</D:href>`;
    assert.deepEqual((await xml('REPORT', book, 'CARD:addressbook-multiget', request, headers)).listed(), {
      new: { 'CARD:address-data': expected },
      old: { 'CARD:address-data': old },
    });
    assert.equal((await send('GET', path, undefined, { ...headers, accept: `text/vcard;${version}` })).text, expected);
  }
});

test('DAV reports: sync-collection: lists each change once, in pages, and refuses a foreign token', async (t) => {
  const { anna, world } = await serveDav(t);
  const { calendar, book, send } = anna;
  t.mock.property(davLimits, 'pageObjects', 2);
  const sync = (token: string, more?: string, path = calendar, headers = {}) =>
    anna.xml('REPORT', path, 'D:sync-collection', since(token, more), headers);
  const empty = await sync('');
  for (const name of 'abcde') await send('PUT', calendar + name, eventText(name));
  const first = await sync(empty.token, atMost(2));
  assert.deepEqual(namesIn(first), ['a', 'b', '507']);
  const second = await sync(first.token);
  assert.deepEqual(namesIn(second), ['c', 'd', 'e']);
  assert.equal((await anna.find(calendar, 'D:sync-token'))[calendar]?.['D:sync-token'], second.token);
  await send('DELETE', `${calendar}a`);
  await send('PUT', `${calendar}b`, eventText('b', 'SUMMARY:New'));
  world.failOver();
  assert.deepEqual((await sync(second.token, prop('C:calendar-data'))).listed(), {
    [`${calendar}b`]: { 'C:calendar-data': eventText('b', 'SUMMARY:New') },
    [`${calendar}a`]: { status: '404' },
  });
  assert.deepEqual(namesIn(await sync('')), ['c', 'd', 'e', 'b']);
  for (const name of 'cd') await send('DELETE', calendar + name);
  let pageToken = second.token;
  for (const expected of [['a 404', '507'], ['c 404', '507'], ['d 404', '507'], ['b'], []]) {
    const page = await sync(pageToken, atMost(1));
    assert.deepEqual(namesIn(page), expected);
    pageToken = page.token;
  }
  for (const token of ['urn:other:1', second.token])
    assert.equal((await sync(token, ETAG, book)).outcome, '403 D:valid-sync-token');
  const thunderbird = { 'user-agent': 'Mozilla/5.0 Gecko/20100101 Thunderbird/153.0' };
  assert.equal((await sync(second.token, ETAG, book, thunderbird)).status, 400);
});

test("DAV reports: the global address list and principals: are searched and synced within the user's customer", async (t) => {
  const { anna, ben, addUser, clock } = await serveDav(t);
  const { xml } = anna;
  await addUser('bert@b.test');
  const directory = `${anna.books}directory/`;
  const [annaCard, benCard] = [anna, ben].map(({ user }) => `${user.guid}.vcf`);
  const first = await xml('REPORT', directory, 'D:sync-collection', since(''));
  assert.deepEqual(namesIn(first), [annaCard, benCard]);
  assert.equal((await xml('REPORT', directory, 'D:sync-collection', since('', atMost(1)))).status, 507);
  assert.deepEqual(namesIn(await xml('REPORT', directory, 'CARD:addressbook-query', byName('be'))), [benCard]);
  assert.match((await anna.send('GET', directory + benCard)).text, /EMAIL.*:ben@a\.test/);
  const found = await xml(
    'REPORT',
    '/dav/',
    'D:principal-property-search',
    search('BE') + prop('C:calendar-user-type'),
  );
  assert.deepEqual(found.listed(), { [ben.principal]: { 'C:calendar-user-type': 'INDIVIDUAL' } });
  assert.match((await xml('REPORT', '/dav/', 'D:principal-search-property-set', '')).text, /<D:displayname\/>/);
  const self = await xml('REPORT', '/dav/principals/', 'D:principal-match', '<D:self/>');
  assert.deepEqual(Object.keys(self.listed()), [anna.principal]);
  assert.deepEqual((await xml('REPORT', '/dav/', 'D:expand-property', EXPAND)).listed(), {
    '/dav/': { 'D:current-user-principal': `${anna.principal} ${anna.home} HTTP/1.1 200 OK` },
  });
  const cara = await addUser('cara@a.test');
  await clock.advance(3_600_000);
  const second = await xml('REPORT', directory, 'D:sync-collection', since(first.token));
  assert.deepEqual(namesIn(second), [`${cara.user.guid}.vcf`]);
});

test('DAV reports: a principal search for an alias: finds its owner, unless that is hidden', async (t) => {
  const { anna, ben, world, clock } = await serveDav(t);
  const { store } = world.groups[1];
  const { id } = store.recipients.withGuid(ben.user.guid) ?? assert.fail();
  await store.recipients.rename(id, { added: ['sales@a.test'] });
  const addresses = prop('C:calendar-user-address-set');
  const request = `<D:property-search>${addresses}<D:match>mailto:Sales@a.test</D:match></D:property-search>`;
  const find = async () =>
    (await anna.xml('REPORT', '/dav/', 'D:principal-property-search', request + addresses)).listed();
  assert.deepEqual(await find(), {
    [ben.principal]: { 'C:calendar-user-address-set': 'mailto:ben@a.test mailto:sales@a.test' },
  });
  await store.settings.set(id, { isHidden: true });
  await clock.advance(3_600_000);
  assert.deepEqual(await find(), {});
});

test('DAV reports: free/busy: of a calendar and through the outbox, only for the own customer', async (t) => {
  const { anna, ben, addUser } = await serveDav(t);
  await addUser('cara@b.test');
  await ben.send('PUT', `${ben.calendar}a.ics`, eventText('a'));
  const busy = /FREEBUSY;FBTYPE=BUSY:20270104T090000Z\/20270104T100000Z/;
  assert.match((await ben.xml('REPORT', ben.calendar, 'C:free-busy-query', `<C:time-range ${JANUARY}/>`)).text, busy);
  const post = (organiser: string) => {
    const people = [`ORGANIZER:mailto:${organiser}`, 'ATTENDEE:MAILTO:Ben@a.test', 'ATTENDEE:mailto:cara@b.test'];
    const event = eventText('r', 'DTSTART:20270101T000000Z', 'DTEND:20270201T000000Z', ...people);
    const text = event.replace('BEGIN:VEVENT', 'METHOD:REQUEST\r\n$&').replaceAll('VEVENT', 'VFREEBUSY');
    return anna.send('POST', `${anna.home}outbox/`, text, { 'content-type': 'text/calendar' });
  };
  const { root, text } = await post('anna@a.test');
  assert.match(root ? summaryOf(root) : '', /^MAILTO:Ben@a.test 2\.0;Success .* mailto:cara@b.test 3\.7;[\w ]+$/s);
  assert.match(text, busy);
  assert.equal((await post('ben@a.test')).outcome, '403 C:valid-organizer');
});

test('DAV reports: a failure or a revocation in a long list: breaks the connection, and is 503 in a short one', async (t) => {
  const { anna, world, state } = await serveDav(t);
  let midway = (): void => {
    throw temporaryProblem('NoActiveCopy', 'Cannot reach node1.');
  };
  let count = 1;
  t.mock.method(world.client, 'query', async function* () {
    yield Array.from({ length: count }, (_, at) => ({ name: `${at}`, etag: '1', modifiedMs: 1 }));
    midway();
  });
  const list = () => anna.send('PROPFIND', anna.calendar, '', { depth: '1' });
  const short = await list();
  assert.deepEqual([short.status, short.text.includes('node1')], [503, false]);
  count = 1_000;
  await assert.rejects(list(), TypeError);
  midway = () => state.revoke();
  await assert.rejects(list(), TypeError);
  midway = () => undefined;
  assert.equal(namesIn(await list()).length, 1 + count);
});

test('DAV XML: entities, deep nesting and large requests: are refused before they are parsed', async (t) => {
  const { anna } = await serveDav(t);
  const { xmlDepth, xmlNodes, xmlBytes, attributesPerElement } = davHttpLimits;
  const attributes = Array.from({ length: attributesPerElement + 1 }, (_, at) => ` a${at}=""`);
  const cases = [
    ['<!DOCTYPE a [<!ENTITY e "text">]><a>&e;</a>', 400, /DTD/],
    ['<a>&e;</a>', 400, /well-formed/],
    ['<x:a/>', 400, /well-formed/],
    ['<a>'.repeat(xmlDepth + 1), 400, /nested/],
    [`<a b="/>">${'<a b="/>">'.repeat(xmlDepth)}`, 400, /nested/],
    [`<a${attributes.join('')}/>`, 400, /attributes/],
    [`<a>${'<b/>'.repeat(xmlNodes)}</a>`, 413, /nodes/],
    [' '.repeat(xmlBytes + 1), 413, /bytes/],
  ] as const;
  for (const [body, status, message] of cases) {
    const answer = await anna.send('PROPFIND', anna.calendar, body, { depth: '0' });
    assert.deepEqual([answer.status, message.test(answer.text)], [status, true], answer.text);
  }
  const long = await anna.send('REPORT', anna.calendar, `<a><b>${'&amp;'.repeat(xmlBytes)}</b></a>`);
  assert.equal(long.outcome, '413 H:request-too-large');
  const utf16 = Buffer.from('\ufeff<propfind xmlns="DAV:"><allprop/></propfind>', 'utf16le');
  assert.equal((await anna.send('PROPFIND', anna.calendar, utf16, { depth: '0' })).status, 207);
});

const PIECES = [
  '<',
  '>',
  '/',
  '"',
  '&',
  '&#1;',
  '&#xD800;',
  '<!--',
  '<![CDATA[',
  ']]>',
  '\r',
  '\t',
  '}',
  ':',
  'é',
  '0',
];

test('DAV XML: any text: survives printing and parsing, in content, attributes and namespaces', async (t) => {
  t.mock.property(davHttpLimits, 'xmlStepCharacters', 200);
  for (let seed = 0; seed < sampled(300); seed++) {
    const random = new SeededRandom(seed);
    const text = [...random.bytes(8)].map((byte) => PIECES[byte % PIECES.length]).join('');
    const expected = { name: `{${text}}a`, attributes: new Map([['A', text]]), content: [text] };
    assert.deepEqual(await parseXml(element(expected.name, escaped(text), { A: text })), expected, `seed ${seed}`);
    const long = { name: 'D:root', attributes: new Map(), content: [expected, text, expected, expected, text] };
    assert.deepEqual(await parseXml(printElement(long)), long, `seed ${seed}`);
  }
});

test('DAV XML: mutated requests: get well-formed responses, and never an internal error', async (t) => {
  const { anna, counts } = await serveDav(t);
  const { calendar, book } = anna;
  await anna.send('PUT', `${calendar}a`, eventText('a', 'RRULE:FREQ=DAILY'));
  await anna.send('PUT', `${book}a`, cardText('a', 'Ada'));
  const data = `<C:comp name="VCALENDAR"><C:prop name="VERSION"/><C:allcomp/></C:comp><C:expand ${JANUARY}/>`;
  const filter = `<C:time-range ${JANUARY}/><C:prop-filter name="UID"><C:param-filter name="X"/></C:prop-filter>`;
  const requests = [
    [
      'REPORT',
      calendar,
      'C:calendar-query',
      `<D:prop><C:calendar-data>${data}</C:calendar-data></D:prop>${inEvents(filter)}`,
    ],
    ['REPORT', calendar, 'C:calendar-multiget', `${prop('C:calendar-data')}<D:href>${calendar}a</D:href>`],
    ['REPORT', calendar, 'C:free-busy-query', `<C:time-range ${JANUARY}/>`],
    ['REPORT', book, 'CARD:addressbook-query', prop('CARD:address-data') + byName('a')],
    ['REPORT', book, 'D:sync-collection', since('urn:x-holdfast:sync:n0-0-0-0-0', atMost(5))],
    ['REPORT', '/dav/', 'D:expand-property', EXPAND],
    ['REPORT', '/dav/', 'D:principal-property-search', search('a') + ETAG],
    ['PROPPATCH', calendar, 'D:propertyupdate', '<D:set><D:prop><a xmlns="u" A:b="c">d</a></D:prop></D:set>'],
    ['PROPFIND', calendar, 'D:propfind', `<D:allprop/><D:include><D:acl/><D:owner/></D:include>`],
  ] as const;
  for (let seed = 0; seed < sampled(60); seed++) {
    const random = new SeededRandom(seed);
    for (const [method, path, root, xml] of requests) {
      const tokens = xml.split(/(<[^>]*\/>|[<>"]|\d\d)/).filter(Boolean);
      const [at = 0, from = 0, way = 0] = random.bytes(3);
      const replacement = [PIECES[from % PIECES.length], tokens[from % tokens.length], '', '99'][way % 4] ?? '';
      const body = documentOf(root, tokens.with(at % tokens.length, replacement).join(''));
      const { status } = await anna.send(method, path, body, { depth: '1' });
      assert.ok(status < 500 || status === 507, `seed ${seed}: ${status} for ${body}`);
    }
  }
  assert.ok(counts.answered > sampled(60), JSON.stringify(counts));
});
