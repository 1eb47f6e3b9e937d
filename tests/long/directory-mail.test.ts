/** An organisation whose people are in OpenLDAP: mail, logins, and what goes on while the directory is away. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { Demo } from '../support/demo.ts';
import { BASE_DN, baseEntries, DirectoryServer, personEntry, READER } from '../support/directory-server.ts';
import { ImapClient } from '../support/imap-client.ts';
import { runHoldfast } from '../support/program.ts';
import { readMailbox } from '../support/read-mail.ts';
import { skipWithout } from '../support/skip-without.ts';
import { SmtpClient } from '../support/smtp-client.ts';
import { waitFor } from '../support/wait.ts';

const entries = [
  ...baseEntries(),
  personEntry('anna', {
    objectClass: ['inetOrgPerson', 'inetLocalMailRecipient'],
    mailLocalAddress: ['info@example.test'],
    title: 'Buyer',
  }),
  personEntry('bo'),
  {
    name: 'cn=sales',
    values: {
      objectClass: ['groupOfNames', 'inetLocalMailRecipient'],
      mailLocalAddress: 'sales@example.test',
      member: ['anna', 'bo'].map((uid) => `uid=${uid},${BASE_DN}`),
    },
  },
  personEntry('cy'),
  { name: 'cn=pat', values: { objectClass: 'inetOrgPerson', sn: 'Pat', mail: 'pat@partner.test' } },
  { name: 'ou=branch', values: { objectClass: ['referral', 'extensibleObject'], ref: 'ldap://127.0.0.1:1/' } },
  {
    name: 'cn=project',
    values: {
      objectClass: ['groupOfNames', 'inetLocalMailRecipient'],
      mailLocalAddress: 'project@example.test',
      member: ['uid=cy', 'cn=pat', 'uid=far,ou=branch'].map((name) => `${name},${BASE_DN}`),
    },
  },
];

test('directory: mail to a person, an alias and a group; logins; the directory hangs, and who was known goes on', {
  skip: skipWithout(['slapd', 'ldapsearch']),
}, async (t) => {
  const directory = await DirectoryServer.start(entries);
  t.after(() => directory.stop());
  const demo = await Demo.start({ users: 1, takeover: 'long' });
  t.after(() => demo.stop());
  await demo.waitUntilHealthy();
  const { ports, address } = demo.description;

  const send = async (recipient: string, subject: string): Promise<string> => {
    const client = new SmtpClient({ address, port: ports.smtp, protocol: 'smtp' });
    const message = Buffer.from(`From: cy@outside.test\r\nTo: ${recipient}\r\nSubject: ${subject}\r\n\r\nhello\r\n`);
    const [outcome = ''] = await client.send({ sender: 'cy@outside.test', recipients: [recipient] }, message);
    client.close();
    return outcome;
  };
  const subjectsOf = async (user: string): Promise<readonly string[]> => {
    const found: string[] = [];
    await readMailbox(
      { address, port: ports.imap },
      { address: user, password: `${user.split('@')[0]}-secret` },
      (bytes) => found.push(/^Subject: (.*)\r$/m.exec(bytes.toString())?.[1] ?? ''),
    );
    return found.toSorted();
  };
  const mayLogIn = async (user: string, password: string): Promise<string> => {
    const client = await ImapClient.open(address, ports.imap);
    try {
      return (await client.command(`LOGIN ${user} ${password}`)).status;
    } finally {
      client.close();
    }
  };

  assert.equal(await send('anna@example.test', 'too early'), 'refused');
  assert.equal(await mayLogIn('anna', 'anna-secret'), 'NO');

  const authority = join(directory.folder, 'ca.pem');
  const settings = ['-Servers', `${directory.url},${directory.tlsUrl}`, '-BaseDN', BASE_DN, '-User', READER.user];
  const set = ['Set-LdapDirectory', ...settings, '-CertificateAuthority', authority, '-Password', '-Data', demo.folder];
  const { code, stderr } = await runHoldfast(set, { input: `${READER.password}\n` });
  assert.equal(code, 0, stderr);
  assert.doesNotMatch(stderr, /does not work/);
  const [shown] = await demo.cmdlet('Get-LdapDirectory');
  assert.equal(shown?.['User'], READER.user);
  assert.doesNotMatch(JSON.stringify(shown), /secret/);
  const [found] = await demo.cmdlet('Test-LdapDirectory', { Address: 'sales@example.test' });
  assert.deepEqual(found?.['EmailAddresses'], ['anna@example.test', 'bo@example.test']);

  await waitFor('the hub knows Anna', async () =>
    (await send('anna@example.test', 'person')) === 'acknowledged' ? true : undefined,
  );
  assert.equal(await send('info@example.test', 'alias'), 'acknowledged');
  assert.equal(await send('sales@example.test', 'group'), 'acknowledged');
  assert.equal(await send('nobody@example.test', 'nobody'), 'refused');
  await waitFor('the front end knows Anna', async () =>
    (await mayLogIn('anna', 'anna-secret')) === 'OK' ? true : undefined,
  );
  assert.deepEqual(await subjectsOf('anna@example.test'), ['alias', 'group', 'person']);
  assert.deepEqual(await subjectsOf('bo@example.test'), ['group']);
  assert.equal(await mayLogIn('anna', 'bo-secret'), 'NO');
  assert.equal(await mayLogIn('user1@example.test', 'demo'), 'OK');
  const checks = () => demo.cmdlet('Test-ReplicationHealth');
  const directoryCheck = async () => (await checks()).find((row) => row['Check'] === 'LdapDirectory');
  assert.equal((await directoryCheck())?.['Result'], 'Passed');

  assert.equal(await send('project@example.test', 'with a contact and a referral'), 'acknowledged');
  assert.match(JSON.stringify(await demo.cmdlet('Get-Queue')), /partner\.test/);
  await waitFor('the referral is told', async () =>
    (await checks()).find((row) => row['Check'] === 'LdapEntries' && /uid=far/.test(String(row['Error']))),
  );
  const setMail = (uid: string, to: string) =>
    directory.change(`dn: uid=${uid},${BASE_DN}\nchangetype: modify\nreplace: mail\nmail: ${to}@example.test\n`);
  await setMail('cy', 'lind');
  const newcomer = ['objectClass: inetOrgPerson', 'cn: N', 'sn: N', 'mail: cy@example.test', 'userPassword: cy-secret'];
  await directory.change([`dn: uid=new,${BASE_DN}`, 'changetype: add', ...newcomer, ''].join('\n'));
  assert.deepEqual(await subjectsOf('cy@example.test'), [], 'a newcomer has the address');
  assert.equal(await mayLogIn('lind@example.test', 'cy-secret'), 'OK');
  const kept = await demo.cmdlet('Get-Mailbox', { Identity: 'lind@example.test' });
  assert.equal(kept[0]?.['DisplayName'], 'cy');

  await waitFor('her profile is imported', async () =>
    (await demo.cmdlet('Get-User', { Identity: 'anna@example.test' })).find((row) => row['Title'] === 'Buyer'),
  );

  directory.hang();
  assert.equal(await send('info@example.test', 'alias, without a directory'), 'acknowledged');
  assert.equal(await send('sales@example.test', 'group, without a directory'), 'acknowledged');
  assert.equal(await mayLogIn('anna@example.test', 'anna-secret'), 'OK');
  assert.equal(await mayLogIn('user1@example.test', 'demo'), 'OK');
  assert.equal((await subjectsOf('anna@example.test')).length, 5);
  await waitFor('somebody is told', async () =>
    (await directoryCheck())?.['Result'] === '*FAILED*' ? true : undefined,
  );
  directory.goOn();
  await waitFor('all is well again', async () =>
    (await directoryCheck())?.['Result'] === 'Passed' ? true : undefined,
  );
});
