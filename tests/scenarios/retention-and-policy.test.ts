/** Hold and erasure where they meet the spam quarantine and journal copies. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DAY_MS } from '../../src/base/units.ts';
import { startWorld } from '../life-cycle/start-world.ts';
import { SPAMMER, STRANGER } from '../life-cycle/world/names.ts';

const [ANNA, HELD, JOURNAL] = ['anna@a.test', 'held@b.test', 'journal@b.test'] as const;

async function start(t: TestContext) {
  const parts = await startWorld(t, [[ANNA, HELD], [JOURNAL]]);
  const { world, run } = parts;
  await run('Set-ContentFilterConfig', { QuarantineMailbox: HELD });
  const send = async (sender: string, subject: string) => {
    const bytes = Buffer.from(`From: ${sender}\r\nSubject: ${subject}\r\n\r\nHello\r\n`);
    await world.finish(world.frontEnd.connect('smtp').transmit(sender, [ANNA], { bytes }));
    await world.deliverWaitingMail();
  };
  return { ...parts, send };
}

test("erasure: quarantined mail: it is listed with a date, and not released to the address's next owner", async (t) => {
  const { run, send } = await start(t);
  await send(SPAMMER, 'mail-1');
  const rows = await run('Remove-Mailbox', { Identity: ANNA, Permanent: true });
  const { Until, WhenErased } = rows.find(({ Location }) => Location === 'Spam quarantine') ?? assert.fail();
  assert.equal(Date.parse(String(Until)) - Date.parse(String(WhenErased)), 30 * DAY_MS);
  await run('New-Mailbox', { Identity: ANNA });
  const [{ Identity } = assert.fail()] = await run('Get-QuarantineMessage', {});
  await assert.rejects(run('Release-QuarantineMessage', { Identity }), { code: 'RecipientNotFound' });
  await run('Delete-QuarantineMessage', { Identity });
});

test('hold: the quarantine mailbox: its mail expires, and stays searchable', async (t) => {
  const { world, run, send } = await start(t);
  await run('Set-Mailbox', { Identity: HELD, LitigationHoldEnabled: true, RetainDeletedItemsFor: '0' });
  await send(SPAMMER, 'mail-1');
  const { deletedItems } = world.groups[0]?.store ?? assert.fail();
  for (const days of [1, 40, 40, 40]) {
    await deletedItems.timePassed(days * DAY_MS);
    await world.finish(deletedItems.purgeExpired());
  }
  assert.deepEqual(await run('Get-QuarantineMessage', {}), []);
  const found = await run('Search-Mailbox', { Identity: HELD, Subject: 'mail-1' });
  assert.partialDeepStrictEqual(found, [{ Recoverable: 1 }]);
});

test("erasure: a journal mailbox: mail is still delivered, and the address's next owner gets no copy", async (t) => {
  const { run, send, subjectsOf } = await start(t);
  await run('New-TransportRule', { Name: 'journal', BlindCopyTo: [JOURNAL] });
  await send(STRANGER, 'mail-1');
  assert.deepEqual(subjectsOf(JOURNAL), ['mail-1']);
  await run('Disable-TransportRule', { Identity: 'journal' });
  await run('Remove-Mailbox', { Identity: JOURNAL, Permanent: true });
  await run('Enable-TransportRule', { Identity: 'journal' });
  await run('New-Mailbox', { Identity: JOURNAL });
  await send(STRANGER, 'mail-2');
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(JOURNAL)], [['mail-1', 'mail-2'], []]);
});
