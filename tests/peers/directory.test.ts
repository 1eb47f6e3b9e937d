/** OpenLDAP as the directory of people: what the hosts ask it, over each way that it offers. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { DirectorySettings } from '../../src/copy-api/mailflow/settings-methods.ts';
import { LdapDirectory } from '../../src/integrations/ldap/ldap-directory.ts';
import { machineClock } from '../../src/platform/process/machine.ts';
import { BASE_DN, baseEntries, DirectoryServer, personEntry, READER } from '../support/directory-server.ts';
import { skipWithout } from '../support/skip-without.ts';

const skip = skipWithout(['slapd', 'ldapsearch']);
const MANY = 10_000;
const USERS = Array.from({ length: MANY }, (_, index) => `user${index}`);

let server: DirectoryServer;
const opened: LdapDirectory[] = [];

before(async () => {
  if (skip !== false) return;
  const group = (name: string, members: readonly string[]) => ({
    name: `cn=${name}`,
    values: {
      objectClass: ['groupOfNames', 'inetLocalMailRecipient'],
      mailLocalAddress: `${name}@example.test`,
      member: members.map((each) => `${each},${BASE_DN}`),
    },
  });
  const posixGroup = (name: string, gidNumber: string, memberUid: readonly string[]) => ({
    name: `cn=${name}`,
    values: { objectClass: ['posixGroup', 'extensibleObject'], mail: `${name}@example.test`, gidNumber, memberUid },
  });
  const account = { objectClass: ['inetOrgPerson', 'posixAccount'], uidNumber: '1', homeDirectory: '/' };
  server = await DirectoryServer.start([
    ...baseEntries(),
    personEntry('anna', {
      objectClass: ['inetOrgPerson', 'inetLocalMailRecipient'],
      displayName: 'Anna Berg',
      mailLocalAddress: ['info@example.test', 'anna.berg@example.test'],
    }),
    personEntry('bo'),
    personEntry('d\u00f6rte', { cn: 'D\u00f6rte, \u201e*)(uid=*\u201c', mail: 'doerte@example.test' }),
    personEntry('twin1', { mail: 'twin@example.test' }),
    personEntry('twin2', { mail: 'twin@example.test' }),
    personEntry('nomail', { mail: [] }),
    group('sales', ['uid=anna', 'uid=bo', 'cn=circle']),
    group('circle', ['uid=d\u00f6rte', 'cn=sales', 'uid=nomail', 'uid=gone']),
    group(
      'everybody',
      USERS.map((uid) => `uid=${uid}`),
    ),
    group('all', ['cn=everybody', 'uid=anna']),
    ...USERS.map((uid, index) => personEntry(uid, index < 700 ? { ...account, gidNumber: '100' } : {})),
    posixGroup('team', '7', ['anna', 'BO', 'gone']),
    posixGroup('staff', '100', USERS.slice(600, 1_300)),
    {
      name: 'ou=branch',
      values: { objectClass: ['referral', 'extensibleObject'], ref: `ldap://127.0.0.1:1/ou=branch,${BASE_DN}` },
    },
    group('both', ['uid=anna', 'uid=far,ou=branch', 'cn=list']),
    {
      name: 'cn=list',
      values: {
        objectClass: 'nisMailAlias',
        rfc822MailMember: ['bo', 'pat@outside.test', 'twin@example.test', 'info@example.test'],
      },
    },
  ]);
});
after(async () => {
  for (const people of opened) people.close();
  await server?.stop();
});

function peopleBy(given: Partial<DirectorySettings>): LdapDirectory {
  const settings = { servers: [server.url], baseDn: BASE_DN, ...READER, filter: null, requiresTls: true };
  const people = new LdapDirectory({ ...settings, authority: server.authority, ...given }, machineClock);
  opened.push(people);
  return people;
}

const login = (user: string) => ({ user, address: user.includes('@') ? user : `${user}@example.test` });

test('directory: StartTLS, ldaps and no TLS: each finds people by every address, and checks passwords', {
  skip,
}, async () => {
  for (const given of [{}, { servers: [server.tlsUrl] }, { requiresTls: false, authority: null }]) {
    const people = peopleBy(given);
    await people.check();
    const found = await people.resolve('Info@Example.test');
    assert.ok(found?.kind === 'person');
    assert.match(found.person.identity ?? '', /^[0-9a-f-]{36}$/);
    assert.equal(found.person.displayName, 'Anna Berg');
    assert.deepEqual(found.person.addresses, ['anna@example.test', 'info@example.test', 'anna.berg@example.test']);
    assert.equal(await people.resolve('nobody@example.test'), undefined);
    for (const user of ['anna', 'anna@example.test', 'INFO@example.test']) {
      const person = await people.verify(login(user), 'anna-secret');
      assert.ok(typeof person === 'object' && person.id === `uid=anna,${BASE_DN}`, user);
    }
    assert.equal(await people.verify(login('anna'), 'bo-secret'), 'wrong');
  }
});

test('directory: a certificate of somebody else, or a wrong password of the reader: nobody is asked', {
  skip,
}, async () => {
  for (const servers of [[server.url], [server.tlsUrl]])
    await assert.rejects(peopleBy({ servers, authority: null }).resolve('anna@example.test'), {
      code: 'DirectoryAway',
      message: /self-signed|unable to (get|verify)/i,
    });
  await assert.rejects(peopleBy({ password: 'wrong' }).check(), { code: 'DirectoryAway', message: /refuses/ });
  await assert.rejects(peopleBy({ baseDn: 'dc=elsewhere' }).check(), { code: 'DirectoryAway', message: /BaseDN/ });
});

test('directory: an empty password, a name that is a filter, a group that logs in: nobody gets in', {
  skip,
}, async () => {
  const people = peopleBy({});
  assert.equal(await people.verify(login('anna'), ''), 'wrong');
  for (const user of ['*', 'an*', 'anna)(uid=*', '*)(objectClass=*', 'sales', 'nomail', 'anna\0', '\\2a', ''])
    assert.equal(await people.verify(login(user), 'anna-secret'), undefined, user);
  const person = await people.verify(login('d\u00f6rte'), 'd\u00f6rte-secret');
  assert.ok(typeof person === 'object');
  assert.equal(person.displayName, 'D\u00f6rte, \u201e*)(uid=*\u201c');
});

test('directory: two people with one address: neither is taken for the other', { skip }, async () => {
  const people = peopleBy({});
  await assert.rejects(people.resolve('twin@example.test'), { code: 'DirectoryAmbiguous', message: /twin1.*twin2/ });
  await assert.rejects(people.verify(login('twin@example.test'), 'twin1-secret'), { code: 'DirectoryAmbiguous' });
});

test('directory: groups in a circle, with ten thousand people, with more: each person once, or a word why not', {
  skip,
}, async () => {
  const people = peopleBy({});
  const membersOf = async (name: string) => {
    const found = await people.resolve(`${name}@example.test`);
    assert.ok(found?.kind === 'group');
    return found.members.map(({ addresses }) => addresses[0] ?? '');
  };
  assert.deepEqual((await membersOf('sales')).toSorted(), [
    'anna@example.test',
    'bo@example.test',
    'doerte@example.test',
  ]);
  assert.equal(new Set(await membersOf('everybody')).size, MANY);
  assert.deepEqual((await membersOf('team')).toSorted(), ['anna@example.test', 'bo@example.test'], 'by memberUid');
  assert.equal((await membersOf('staff')).length, 1_300, 'and by gidNumber, more than one answer may have');
  await assert.rejects(people.resolve('all@example.test'), { code: 'GroupTooLarge' });
});

test('directory: a referral and an ambiguous address in a group: those two are left out, and people log in', {
  skip,
}, async () => {
  const people = peopleBy({});
  const both = await people.resolve('both@example.test');
  assert.ok(both?.kind === 'group');
  const addresses = both.members.map((member) => member.addresses[0] ?? '').toSorted();
  assert.deepEqual(addresses, ['anna@example.test', 'bo@example.test', 'pat@outside.test']);
  const errors = both.leftOut?.filter(({ isError }) => isError).map(({ reason }) => reason);
  assert.match(String(errors), /uid=far.*refers to another.*twin1/);
  assert.equal(typeof (await people.verify(login('anna'), 'anna-secret')), 'object');
});

test('directory: a filter of the administrator: whoever does not match it is not there', { skip }, async () => {
  const people = peopleBy({ filter: '(|(uid=anna)(objectClass=groupOfNames))' });
  assert.equal((await people.resolve('anna@example.test'))?.kind, 'person');
  assert.equal(await people.resolve('bo@example.test'), undefined);
  const sales = await people.resolve('sales@example.test');
  assert.equal(sales?.kind === 'group' && sales.members.length, 1);
});

test('directory: it ends idle connections, then it restarts: the next question finds it again', { skip }, async () => {
  const people = peopleBy({});
  assert.equal((await people.resolve('anna@example.test'))?.kind, 'person');
  await server.end();
  await server.begin();
  assert.equal((await people.resolve('anna@example.test'))?.kind, 'person');
});

test('directory: without a password, for app passwords: people are found until they expire or are deleted', {
  skip,
}, async () => {
  const people = peopleBy({});
  const dn = `dn: uid=leaver,${BASE_DN}`;
  const values = 'objectClass: inetOrgPerson\nobjectClass: shadowAccount\ncn: l\nsn: l\nmail: lee@example.test';
  const isFound = async (user: string) => (await people.findEnabled(login(user))) !== undefined;
  await server.change(`${dn}\nchangetype: add\n${values}\nshadowExpire: 99999\n`);
  assert.deepEqual([await isFound('leaver'), await isFound('lee'), await isFound('sales')], [true, true, false]);
  const { identity = '' } = (await people.ownerOf('lee@example.test')) ?? {};
  const isDisabled = () => people.isDisabled(identity, ['anna@example.test', 'lee@example.test']);
  assert.equal(await isDisabled(), false);
  await server.change(`${dn}\nchangetype: modify\nreplace: shadowExpire\nshadowExpire: 1\n`);
  assert.deepEqual([await isFound('leaver'), await isDisabled()], [false, true]);
  await server.change(`${dn}\nchangetype: delete\n`);
  assert.deepEqual([await isFound('leaver'), await isDisabled()], [false, true]);
  await assert.rejects(peopleBy({ baseDn: `ou=missing,${BASE_DN}` }).isDisabled(identity, []), {
    code: 'DirectoryAway',
  });
});
