import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foreignRequest, type OwnHost } from './own-host.ts';

const names = new Set(['mail.example.org', 'localhost', '192.0.2.10', '2001:db8::1']);
const at = (scheme: OwnHost['scheme'], port: number): OwnHost => ({ scheme, port, isOurs: (name) => names.has(name) });
const codeOf = (own: OwnHost, host: string, origin?: string) => foreignRequest({ host, origin }, own)?.code;

test('own host: the default port said or not, any case of letters, a dot at the end, IPv6 in any spelling: ours', () => {
  for (const [own, port] of [
    [at('http', 80), 80],
    [at('https', 443), 443],
  ] as const) {
    for (const name of ['mail.example.org', 'MAIL.Example.ORG', 'mail.example.org.', '192.0.2.10', '[2001:DB8:0::1]']) {
      assert.equal(codeOf(own, name), undefined, name);
      assert.equal(codeOf(own, `${name}:${port}`), undefined, `${name}:${port}`);
    }
  }
  assert.equal(codeOf(at('http', 2080), 'LocalHost.:2080'), undefined);
});

test('own host: another name, another port, or what is no host at all: refused', () => {
  const own = at('https', 443);
  const foreign = ['evil.test', 'mail.example.org.evil.test', 'evil.test:443', 'mail.example.org:80', '[2001:db8::2]'];
  const nonsense = [
    '',
    'evil.test@mail.example.org',
    'mail.example.org/',
    'mail.example.org:443:443',
    '[::1',
    '..',
    ' ',
  ];
  for (const host of [...foreign, ...nonsense]) assert.equal(codeOf(own, host), 'HostRefused', host);
  assert.equal(codeOf(at('http', 2080), 'localhost'), 'HostRefused', 'that is port 80');
  assert.equal(foreignRequest({}, own)?.code, 'HostRefused');
});

test('own host: the public name is ours at the port of a load balancer too; other names are not', () => {
  const own = { ...at('https', 2443), publicName: () => 'public.example.org' };
  assert.deepEqual(
    ['public.example.org', 'mail.example.org'].map((host) => codeOf(own, host)),
    [undefined, 'HostRefused'],
  );
  assert.equal(codeOf({ ...own, publicName: () => '' }, '.'), 'HostRefused');
});

test('own host: a page of the same origin may ask, in any spelling; one of another may not', () => {
  const own = at('https', 443);
  for (const origin of ['https://mail.example.org', 'https://MAIL.example.org.:443']) {
    assert.equal(codeOf(own, 'mail.example.org', origin), undefined, origin);
  }
  const foreign = [
    'https://evil.test',
    'null',
    '',
    'https://mail.example.org:444',
    'file://mail.example.org',
    'https://a/b',
  ];
  for (const origin of foreign) assert.equal(codeOf(own, 'mail.example.org', origin), 'OriginRefused', origin);
});
