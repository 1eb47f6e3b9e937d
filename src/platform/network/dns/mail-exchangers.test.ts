import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DnsMailExchangers, type DnsQueries } from './mail-exchangers.ts';

/** Answers, or the code of an error, by name. Nothing is asked of any real server. */
interface Zone {
  readonly mx?: Record<string, [number, string][] | string>;
  readonly a?: Record<string, string[] | string>;
  readonly aaaa?: Record<string, string[] | string>;
}

function exchangers({ mx = {}, a = {}, aaaa = {} }: Zone): DnsMailExchangers {
  const answer = async <T>(given: T[] | string = 'ENODATA'): Promise<T[]> => {
    if (typeof given !== 'string') return given;
    throw Object.assign(new Error(given), { code: given });
  };
  const dns = {
    resolveMx: async (name: string) =>
      (await answer(mx[name])).map(([priority, exchange]) => ({ priority, exchange, type: 'MX' })),
    resolve4: (name: string) => answer(a[name]),
    resolve6: (name: string) => answer(aaaa[name]),
  };
  return new DnsMailExchangers(dns as unknown as DnsQueries);
}

async function found(zone: Zone, domain = 'outside.test'): Promise<string> {
  const response = await exchangers(zone).find(domain);
  if (response.kind !== 'found') return `${response.kind} ${response.reply.slice(0, 6).trim()}`;
  return response.targets.map(({ host, address, port }) => `${host}=${address}:${port}`).join(' ');
}

test('mail exchangers: by preference, each with its addresses; without MX the domain itself', async () => {
  const a = { 'mx1.test': ['192.0.2.1'], 'mx2.test': ['192.0.2.2'], 'outside.test': ['192.0.2.9'] };
  const mx: Zone['mx'] = {
    'outside.test': [
      [20, 'mx2.test'],
      [10, 'mx1.test'],
    ],
  };
  const aaaa = { 'mx1.test': ['2001:db8::1'] };
  assert.equal(await found({ a, mx, aaaa }), 'mx1.test=192.0.2.1:25 mx1.test=2001:db8::1:25 mx2.test=192.0.2.2:25');
  assert.equal(await found({ a }), 'outside.test=192.0.2.9:25');
  assert.equal(
    await found({ a: { 'xn--bcher-kva.test': ['192.0.2.3'] } }, 'bücher.test'),
    'xn--bcher-kva.test=192.0.2.3:25',
  );
});

test('mail exchangers: who takes no mail, does not exist or leads back here: refused; DNS is silent: later', async () => {
  assert.equal(await found({ mx: { 'outside.test': [[0, '']] } }), 'refused 5.1.10');
  assert.equal(await found({ mx: { 'outside.test': 'ENOTFOUND' } }), 'refused 5.1.2');
  assert.equal(await found({ mx: { 'outside.test': [[0, 'gone.test']] } }), 'refused 5.1.2');
  assert.equal(await found({ a: { 'outside.test': ['127.0.0.1'] } }), 'refused 5.4.6');
  const own = ['::', '0::1', '::ffff:127.0.0.1', '::ffff:7f00:1', '::ffff:0:0'];
  assert.equal(await found({ aaaa: { 'outside.test': own } }), 'refused 5.4.6');
  assert.equal(await found({ mx: { 'outside.test': 'ESERVFAIL' } }), 'deferred 4.4.3');
  assert.equal(
    await found({ mx: { 'outside.test': [[0, 'mx.test']] }, a: { 'mx.test': 'ETIMEOUT' } }),
    'deferred 4.4.3',
  );
  for (const literal of ['[192.0.2.1]', '[IPv6:::1]', '192.0.2.1'])
    assert.equal(await found({}, literal), 'refused 5.1.2', literal);
});

test('mail exchangers: thousands of servers: a few are asked for', async () => {
  const names = Array.from({ length: 5_000 }, (_, index): [number, string] => [index, `mx${index}.test`]);
  const a = Object.fromEntries(names.map(([, name]) => [name, ['192.0.2.1']]));
  assert.equal((await found({ mx: { 'outside.test': names }, a })).split(' ').length, 20);
});

test('mail exchangers: DNS fails for one kind of address: those of the other kind; without any: later', async () => {
  const failing = { 'outside.test': 'ESERVFAIL' };
  assert.equal(await found({ a: { 'outside.test': ['192.0.2.1'] }, aaaa: failing }), 'outside.test=192.0.2.1:25');
  assert.equal(await found({ a: failing, aaaa: { 'outside.test': ['2001:db8::1'] } }), 'outside.test=2001:db8::1:25');
  assert.equal(await found({ aaaa: failing }), 'deferred 4.4.3');
});
