import assert from 'node:assert/strict';
import { test } from 'node:test';
import Fastify, { type InjectOptions } from 'fastify';
import { defaultInternetSettings, type InternetSettings } from '../../../settings/internet-settings.ts';
import { addPublicRoutes } from './public-routes.ts';

const ports = { smtp: 2025, submission: 2587, submissions: 2465, imap: 2143, imaps: 2993, api: 2080, apiTls: 2443 };
const TOKEN = 'x'.repeat(43);

/** The body, or the status unless it is 200. tests/peers/internet.test.ts reads the documents with other parsers. */
async function ask(request: string | InjectOptions, given: Partial<InternetSettings> = {}, more = {}): Promise<string> {
  const app = Fastify();
  const settings = () => ({ ...defaultInternetSettings, fqdn: 'mail.example.test', ...given });
  const acceptedDomains = () => ['example.test', 'bücher.test'];
  addPublicRoutes(app, { settings, acceptedDomains, ports: { ...ports, ...more }, isServing: async () => false });
  const { statusCode, body } = await app.inject(request);
  return statusCode === 200 ? body : `${statusCode}`;
}

test('public routes: a challenge is answered only while ACME is on, and nothing but a token is echoed', async () => {
  const acme = { directory: '', contact: '', thumbprint: 'print' };
  assert.equal(await ask(`/.well-known/acme-challenge/${TOKEN}`, { acme }), `${TOKEN}.print`);
  assert.equal(await ask(`/.well-known/acme-challenge/${TOKEN}%3Cb%3E`, { acme }), '404');
  assert.equal(await ask(`/.well-known/acme-challenge/${TOKEN}`), '404');
  assert.equal(await ask('/health/serving'), '503');
});

test('public routes: the MTA-STS policy is for accepted domains only, in any spelling', async () => {
  const policyAt = (host: string) =>
    ask({ url: '/.well-known/mta-sts.txt', headers: { host } }, { mtaStsMode: 'Testing' });
  for (const host of ['MTA-STS.Example.test.', 'mta-sts.xn--bcher-kva.test:443'])
    assert.equal(
      await policyAt(host),
      'version: STSv1\r\nmode: testing\r\nmx: mail.example.test\r\nmax_age: 604800\r\n',
    );
  assert.equal(await policyAt('mta-sts.other.test'), '404');
});

test('public routes: client settings have the ports that clients see, and need a public name and a domain of ours', async () => {
  const url = '/.well-known/autoconfig/mail/config-v1.1.xml?emailaddress=';
  const portsIn = (xml: string) => xml.match(/(?<=<port>)\d+/g)?.join();
  assert.equal(portsIn(await ask(`${url}a+b@EXAMPLE.test`)), '2993,2143,2465,2587');
  assert.equal(portsIn(await ask(`${url}a@example.test`, { publicAddresses: ['198.51.100.7'] })), '993,143,465,587');
  const withPop = await ask(`${url}a@example.test`, {}, { pop3: 2110, pop3s: 2995 });
  assert.equal(portsIn(withPop), '2993,2143,2995,2110,2465,2587');
  for (const address of [
    'a@other.test',
    '%3Cb%3E@example.test',
    'a%0D%0A@example.test',
    'a@example.test&emailaddress=b',
  ])
    assert.equal(await ask(url + address), '404', address);
  assert.equal(await ask(`${url}a@example.test`, { fqdn: '' }), '404');
});

test('public routes: autodiscover tells Outlook what is wrong, and expands no entity', async () => {
  const codeFor = async (payload: string) =>
    /<ErrorCode>(\d+)|<Type>(IMAP)/
      .exec(
        await ask({
          method: 'POST',
          url: '/Autodiscover/Autodiscover.xml',
          payload,
          headers: { 'content-type': 'text/xml' },
        }),
      )
      ?.slice(1)
      .join('');
  const address = (text: string) => `<EMailAddress>${text}</EMailAddress>`;
  assert.equal(await codeFor(address('a@example.test')), 'IMAP');
  assert.equal(await codeFor(`<!DOCTYPE a [<!ENTITY e "a@example.test">]>${address('&e;')}`), '500');
  assert.equal(await codeFor('<Autodiscover/>'), '600');
  assert.equal(await codeFor(`${address('a@example.test')}<AcceptableResponseSchema>mobilesync<`), '601');
});

test('public routes: CalDAV and CardDAV: are announced only while they are on', async () => {
  const app = Fastify();
  let isOn = true;
  addPublicRoutes(app, {
    settings: () => ({ ...defaultInternetSettings, fqdn: 'mail.example.test' }),
    acceptedDomains: () => ['example.test'],
    ports: { ...ports, selfService: 2444 },
    hasDav: () => isOn,
    isServing: async () => true,
  });
  const announced = async () => [
    (await app.inject('/.well-known/caldav')).headers.location,
    (await app.inject({ method: 'PROPFIND' as 'GET', url: '/' })).headers.location,
    /<calendar type="caldav">.*<serverURL>(.*)<.serverURL>/s.exec(
      (await app.inject('/mail/config-v1.1.xml')).body,
    )?.[1],
    /CardDAVPort<.key>\s<integer>(\d+)/.exec((await app.inject('/mail.mobileconfig')).body)?.[1],
  ];
  const url = 'https://mail.example.test:2444/dav/';
  assert.deepEqual(await announced(), [url, url, url, '2444']);
  isOn = false;
  assert.deepEqual(await announced(), [undefined, undefined, undefined, undefined]);
});
