/**
 * Mail to other domains, on real processes: submitted by a person, on its way when the active node dies, and afterwards
 * with the server outside, once, signed.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { dkimVerify } from 'mailauth/lib/dkim/verify.js';
import { MailSink } from '../../../src/transport/testing/mail-sink.ts';
import type { Demo } from '../../support/demo.ts';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

const BO = 'bo@outside.test';
const NOBODY = 'nobody@outside.test';

export const outgoing: Feature = async ({ t, demo, dkimRecord }) => {
  const sink = new MailSink();
  const port = await sink.start();
  t.after(() => sink.stop());
  await assert.rejects(submitMail(demo, [BO], 'too early'), /550 5\.7\.1 .*New-SendConnector/);
  await demo.cmdlet('New-SendConnector', {
    Name: 'out',
    AddressSpaces: ['outside.test'],
    SmartHosts: [`127.0.0.1:${port}`],
  });
  sink.refusals.set(NOBODY, '550 5.1.1 nobody here');

  const answer = sink.hold();
  assert.match(await submitMail(demo, [BO, NOBODY, 'user2@example.test'], 'hello'), /^250 /);
  await waitFor('the message has left', async () => (sink.arrived > 0 ? true : undefined));
  const file = { Identity: (await demo.cmdlet('Get-Message'))[0]?.['Identity'], Path: join(demo.folder, 'waits.eml') };
  await demo.cmdlet('Export-Message', file);
  assert.match(readFileSync(file.Path, 'latin1'), /^Received: from [\s\S]*\r\nSubject: hello\r\n\r\nhello\r\n$/);
  await assert.rejects(demo.cmdlet('Export-Message', file), { code: 'FileUnwritable' });

  const afterFailover = async () => {
    await waitFor('nothing waits any more', async () =>
      (await demo.cmdlet('Get-Message')).length === 0 ? true : undefined,
    );
    const mailboxes = await demo.cmdlet('Get-Mailbox');
    const counts = ['user1', 'user2'].map((alias) => mailboxes.find((row) => row['Alias'] === alias)?.['ItemCount']);
    assert.deepEqual(counts, [1, 1], 'the report, and the message');
    assert.deepEqual(
      sink.accepted.map(({ recipients }) => recipients),
      [[BO]],
    );
    const text = sink.accepted[0]?.text ?? '';
    assert.match(
      text,
      /\r\nReceived: from .*\r\n(?: .*\r\n)*Date: .*\r\nMessage-ID: .*\r\nFrom: user1@example\.test\r\n/,
    );
    const { results } = await dkimVerify(text, { resolver: async () => [[dkimRecord]] });
    assert.deepEqual(
      results.map(({ signingDomain, status }) => [signingDomain, status.result]),
      [['example.test', 'pass']],
    );
    await checkLimits(demo);
  };
  return { duringFailover: answer, afterFailover };
};

/** The two recipients from before the failover still count. */
async function checkLimits(demo: Demo): Promise<void> {
  const [{ ExternalRecipientsPerHour } = {}] = await demo.cmdlet('Get-TransportConfig');
  await demo.cmdlet('Set-TransportConfig', { ExternalRecipientsPerHour: 2 });
  await waitFor('the hub has the new limit', async () => {
    await assert.rejects(submitMail(demo, [BO, NOBODY, 'cy@outside.test'], 'too many'), /550 5\.5\.3 /);
    await assert.rejects(submitMail(demo, [BO], 'one more'), /451 4\.7\.1 /);
    return true;
  });
  assert.match(await submitMail(demo, ['user2@example.test'], 'to a colleague'), /^250 /);
  const checks = await demo.cmdlet('Test-ReplicationHealth');
  assert.match(String(checks.find((row) => row['Check'] === 'SendingLimits')?.['Error']), /by user1@example\.test/);
  await demo.cmdlet('Set-Mailbox', { Identity: 'user1@example.test', ExternalRecipientsPerHour: 'unlimited' });
  assert.match(await submitMail(demo, [BO], 'by a limit of its own'), /^250 /);
  await demo.cmdlet('Set-Mailbox', { Identity: 'user1@example.test', AccountDisabled: true });
  await assert.rejects(submitMail(demo, ['user2@example.test'], 'locked'), /535 /);
  await demo.cmdlet('Set-TransportConfig', { ExternalRecipientsPerHour });
}
