/**
 * SCRAM-SHA-256 as two libraries speak it that most mail programs on Linux use: Cyrus SASL in mbsync, and GNU SASL in
 * mutt, which also submits by it. Both are told to take nothing else.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Demo } from '../support/demo.ts';
import { ImapClient } from '../support/imap-client.ts';
import { runProgram } from '../support/program.ts';
import { sharedDemo } from '../support/shared-demo.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';
import { authorityOf, inFolder, readMaildir, runMbsync } from './reading-clients.ts';

const SUBJECT = 'no password was sent';

/** What the IMAP port announces. */
async function capabilities(demo: Demo): Promise<string> {
  const client = await ImapClient.open(demo.description.address, demo.description.ports.imap);
  const answer = await client.ok('CAPABILITY');
  client.close();
  return JSON.stringify(answer);
}

test('scram: offered when everybody has logged in once: mutt submits by it, and mbsync reads', {
  skip: skipWithout(['mbsync', 'mutt']),
}, async (t) => {
  const demo = await sharedDemo(t);
  await demo.cmdlet('Set-ImapSettings', { ScramLogin: true });
  assert.doesNotMatch(await capabilities(demo), /SCRAM/);
  const { users, address, ports } = demo.description;
  // The front ends hear of it within a few seconds; only logins from then on count.
  await waitFor('SCRAM is offered', async () => {
    for (const user of users) {
      const client = await ImapClient.open(address, ports.imap);
      await client.login(user.address, user.password);
      client.close();
    }
    return /AUTH=SCRAM-SHA-256/.test(await capabilities(demo)) ? true : undefined;
  });
  const [from, to] = users;
  assert.ok(from !== undefined && to !== undefined);
  await inFolder(async (folder) => {
    const config = [
      `set from="${from.address}" realname="" use_from=yes use_envelope_from=yes`,
      `set smtp_url="smtp://${encodeURIComponent(from.address)}@localhost:${ports.submission}" smtp_pass="${from.password}"`,
      'set smtp_authenticators="scram-sha-256" ssl_starttls=yes ssl_force_tls=yes copy=no',
      `set ssl_ca_certificates_file="${authorityOf(demo)}" certificate_file="${folder}/certificates"`,
    ];
    writeFileSync(join(folder, 'muttrc'), `${config.join('\n')}\n`);
    const args = ['-n', '-F', join(folder, 'muttrc'), '-s', SUBJECT, '--', to.address];
    const sent = await runProgram('mutt', args, { input: 'hello\n', env: { HOME: folder, TERM: 'xterm' } });
    assert.equal(sent.code, 0, `${sent.stderr}`);
    await runMbsync(demo, to, folder, ['Patterns INBOX', 'Create Near', 'Sync Pull'], ['AuthMechs SCRAM-SHA-256']);
    assert.match(readMaildir(join(folder, 'INBOX')).join('\n'), new RegExp(`^Subject: ${SUBJECT}$`, 'm'));
  });
  await demo.cmdlet('Set-ImapSettings', { ScramLogin: false });
});
