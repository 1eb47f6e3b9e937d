import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { defaultInternetSettings } from '../../settings/internet-settings.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { testDomains } from './domain-test.ts';
import type { InternetFacts } from './internet-facts.ts';
import { proposalsFor, proposedRecords } from './proposed-records.ts';
import { extendedSpf, isSpf, termsOf } from './spf-text.ts';

type Zone = Record<string, readonly string[] | null>;

const OWN = 'v=spf1 ip4:192.0.2.11 ~all';
const OLD_SERVER = { 'MX example.test': ['10 old.example.test.'] };
const facts: InternetFacts = {
  settings: { ...defaultInternetSettings, fqdn: 'mail.example.test' },
  addresses: ['192.0.2.20'],
  ownAddresses: ['192.0.2.20'],
  ports: new FakeCluster().internet.ports,
  senders: [{ name: 'node1.example.test', address: '192.0.2.11' }],
  hasSmartHosts: false,
  keys: [],
  acceptedDomains: ['example.test'],
  relayDomains: [],
};

function clusterWith(zone: Zone): FakeCluster {
  const cluster = new FakeCluster();
  Object.assign(cluster.internet.records, zone);
  return cluster;
}

async function proposal(purpose: string, zone: Zone, domain = 'example.test') {
  const records = await proposedRecords(facts, domain, clusterWith(zone).internet.dnsAt(undefined));
  return records.find((record) => record.purpose === purpose);
}

async function verdict(purpose: string, zone: Zone, domain = 'example.test'): Promise<string> {
  const cluster = clusterWith(zone);
  cluster.internet.spfResult = 'fail';
  const found = (await testDomains(cluster, facts, [domain])).find((result) => result.purpose === purpose);
  return `${found?.result} ${found?.error ?? ''}`.trim();
}

test('proposed records: a published SPF record is extended in front, and several are merged', () => {
  for (const [published, expected] of [
    [['v=spf1 mx include:a.test -all'], 'v=spf1 ip4:192.0.2.11 mx include:a.test -all'],
    [['V=SPF1  redirect=a.test'], 'v=spf1 ip4:192.0.2.11 redirect=a.test'],
    [['v=spf1 +IP4:192.0.2.0/24 -all'], 'v=spf1 +IP4:192.0.2.0/24 -all'],
    [['v=spf1 -all ip4:192.0.2.11'], 'v=spf1 ip4:192.0.2.11 -all ip4:192.0.2.11'],
    [['v=spf1 mx -all', 'v=spf1 mx redirect=a.test'], 'v=spf1 ip4:192.0.2.11 mx include:a.test ~all'],
    [['v=spf1 mx -all', OWN], 'v=spf1 mx ip4:192.0.2.11 ~all'],
  ] as const)
    assert.equal(extendedSpf(published, OWN), expected);
});

test('proposed records: any SPF record keeps its terms, and extending it again changes nothing', async () => {
  const term = fc.oneof(fc.string(), fc.constantFrom('mx', '-all', 'ip4:192.0.2.0/24', '-ip4:192.0.2.11', 'ip6:'));
  const property = fc.property(fc.array(term), (terms) => {
    const published = ['v=spf1', ...terms].join(' ');
    const extended = extendedSpf([published], OWN);
    assert.ok(isSpf(extended) && termsOf(extended).join(' ').endsWith(termsOf(published).join(' ')));
    assert.equal(extendedSpf([extended], OWN), extended);
  });
  await fc.assert(property, { seed: Number(process.env['HOLDFAST_SEED'] ?? 1) });
});

test('proposed records: another server has the mail: nothing that is proposed harms it', async () => {
  assert.equal((await proposal('SPF', OLD_SERVER))?.value, 'v=spf1 ip4:192.0.2.11 a:old.example.test ~all');
  assert.match((await proposal('DMARC', OLD_SERVER))?.value ?? '', /p=none/);
  assert.match((await proposal('MX', OLD_SERVER))?.note ?? '', /now goes to old\.example\.test/);
  assert.equal((await proposal('MTA-STS', OLD_SERVER))?.isWithheld, true);
  assert.match(await verdict('MTA-STS', OLD_SERVER), /^Warning .*Leave it for now.*delivering to old\.example\.test/);

  const zone = {
    ...OLD_SERVER,
    'TXT example.test': ['v=spf1 mx -all'],
    'TXT _dmarc.example.test': ['v=DMARC1;p=reject'],
  };
  assert.equal((await proposal('DMARC', zone))?.value, 'v=DMARC1;p=reject');
  assert.match((await proposal('SPF', zone))?.note ?? '', /"mx" .* stops covering old\.example\.test/);
  assert.match(await verdict('SPF', zone), /^\*FAILED\* .*Publish: .*"v=spf1 ip4:192\.0\.2\.11 mx -all"$/);
  const sameName = { 'MX example.test': ['10 mail.example.test.'], 'A mail.example.test': ['198.51.100.1'] };
  assert.equal((await proposal('SPF', sameName))?.value, 'v=spf1 ip4:192.0.2.11 ip4:198.51.100.1 ~all');
  assert.equal((await proposal('SPF', { ...sameName, 'A mail.example.test': facts.addresses }))?.value, OWN);
  assert.match((await proposal('SPF', { 'TXT example.test': null }))?.note ?? '', /DNS does not answer/);
});

test('proposed records: a silent DNS costs one timeout for any number of domains, and a slow one is still asked', async () => {
  const domains = Array.from({ length: 40 }, (_, index) => `d${index}.test`);
  const outcome = async (response: readonly string[] | undefined, delayMs: number) => {
    const clock = new ManualClock();
    const [startMs, times] = [clock.monotonicMs(), new Set<number>()];
    const lookUp = () => {
      times.add(clock.monotonicMs() - startMs);
      return new Promise<typeof response>((resolve) => clock.after(delayMs, () => resolve(response)));
    };
    const proposals = proposalsFor(facts, domains, lookUp, () => clock.monotonicMs());
    await nextTurn();
    await clock.advance(60_000);
    const unknown = (await proposals).filter(({ proposed }) => proposed.some(({ note }) => note !== undefined));
    return { rounds: times.size, unknown: unknown.length };
  };
  assert.deepEqual(await outcome(undefined, 6_000), { rounds: 1, unknown: 40 });
  assert.deepEqual(await outcome([], 3_500), { rounds: 8, unknown: 0 });
});

test('domain test: the first of two DNS servers is silent: the advice still extends the published SPF record', async () => {
  const cluster = clusterWith({ 'TXT example.test': ['v=spf1 mx -all'], 'MX example.test at 192.0.2.1': null });
  cluster.internet.spfResult = 'fail';
  const settings = { ...facts.settings, dnsServers: ['192.0.2.1', '192.0.2.2'] };
  const results = await testDomains(cluster, { ...facts, settings }, ['example.test']);
  assert.equal(results.find(({ purpose }) => purpose === 'SPF')?.value, 'v=spf1 ip4:192.0.2.11 mx -all');
});

test('domain test: MX records outside the MTA-STS policy, a policy of the old server, and aliases', async () => {
  const policy = { 'TXT _mta-sts.example.test': ['v=STSv1; id=1'] };
  const withBackup = { 'MX example.test': ['10 mail.example.test.', '20 backup.test.'] };
  assert.match(await verdict('MTA-STS', { ...policy, ...withBackup }), /^Warning .*not deliver to the MX backup\.test/);
  const foreign = { ...policy, ...OLD_SERVER, 'A mta-sts.example.test': ['198.51.100.1'] };
  assert.match(await verdict('MTA-STS', foreign), /^Warning another server publishes the policy/);
  assert.match((await proposal('MTA-STS', foreign))?.note ?? '', /Add "mx: mail\.example\.test"/);
  assert.equal(await verdict('MX', withBackup), 'Passed');
  assert.match(await verdict('MX', { ...withBackup, 'CNAME mail.example.test': ['a.test.'] }), /^\*FAILED\* .*alias/);
  assert.match(await verdict('MX', { ...withBackup, 'CNAME backup.test': ['a.test.'] }), /^Warning backup\.test is an/);
});

test('domain test: DMARC is found and read as receivers do', async () => {
  const [good, shop] = ['v=DMARC1; p=reject; sp=none', 'eu.shop.example.co.uk'];
  const cases: readonly [Record<string, readonly string[]>, RegExp][] = [
    [{ [shop]: ['V = DMARC1 ; P=Reject', 'other'] }, /^Passed$/],
    [{ 'example.co.uk': [good] }, /^Passed$/],
    [{ 'co.uk': [good], 'shop.example.co.uk': [good] }, /^\*FAILED\* the record is missing/],
    [{ 'example.co.uk': [good, 'v=DMARC1; p=none'] }, /^\*FAILED\* at _dmarc\.example\.co\.uk, there are 2/],
    [{ 'example.co.uk': ['v=DMARC1; p=reject; sp=rejected'] }, /^\*FAILED\* .*sp= names no policy/],
    [{ 'example.co.uk': [good], [shop]: [good, good] }, /^\*FAILED\* there are 2/],
    [{ 'example.co.uk': [good], [shop]: ['v=dmarc1; p=reject'] }, /^Warning .*receivers ignore/],
    [{ [shop]: ['p=reject; v=DMARC1'] }, /^\*FAILED\* .*receivers ignore/],
    [{ [shop]: ['v=DMARC1; p=none; p=reject'] }, /^\*FAILED\* .*repeats a tag/],
  ];
  for (const [records, expected] of cases) {
    const zone = Object.fromEntries(Object.entries(records).map(([name, texts]) => [`TXT _dmarc.${name}`, texts]));
    assert.match(await verdict('DMARC', zone, shop), expected);
  }
  const inherited = await proposal('DMARC', { 'TXT _dmarc.example.co.uk': [good] }, shop);
  assert.match(`${inherited?.isWithheld} ${inherited?.note}`, /^true .*policy "none" from example\.co\.uk/);
});

test('proposed records: hubs that greet with the public name: it gets one SPF record, which covers them', async () => {
  const spfAt = async (fqdn: string, zone: Zone = {}) => {
    const senders = ['198.51.100.7', '2001:db8::7'].map((address) => ({ name: fqdn, address }));
    const behindNat = { ...facts, settings: { ...facts.settings, fqdn }, senders };
    const records = await proposedRecords(behindNat, 'example.test', clusterWith(zone).internet.dnsAt(undefined));
    return records.filter(({ name, type }) => name === fqdn && type === 'TXT').map(({ value }) => value);
  };
  const ours = 'v=spf1 ip4:198.51.100.7 ip6:2001:db8::7';
  assert.deepEqual(await spfAt('mail.example.test'), [`${ours} a -all`]);
  const published = { 'TXT mail.example.test': ['v=spf1 ip4:203.0.113.9 -all'] };
  assert.deepEqual(await spfAt('mail.example.test', published), [`${ours} ip4:203.0.113.9 -all`]);
  assert.deepEqual(await spfAt('example.test'), [`${ours} ~all`]);
});
