import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';

const DENIED = { code: 'PermissionDenied', message: /has locked/ };
const Identity = 'anna@own.test';

async function story() {
  const world = hostingWorld();
  for (const name of ['anna', 'bo', 'cy'])
    await world.hoster('New-Mailbox', { Identity: `${name}@own.test`, StorageGroup: GROUP });
  return {
    ...world,
    lock: (run: typeof world.hoster, AccountDisabled: boolean) => run('Set-Mailbox', { Identity, AccountDisabled }),
    isLocked: async () => (await world.hoster('Get-Mailbox', { Identity }))[0]?.['AccountDisabled'],
  };
}

test("operator's lock: every order of four locks and unlocks: a customer lifts only a lock that the operator has not set", async () => {
  const { hoster, customer, lock, isLocked } = await story();
  for (let order = 0; order < 64; order++) {
    await lock(hoster, false);
    let holder: 'operator' | 'customer' | undefined;
    // Two bits for each step, and the customer's unlock at the end.
    for (const step of [order & 3, (order >> 2) & 3, order >> 4, 0]) {
      const [isOperator, locks] = [step >= 2, step % 2 === 1];
      const done = lock(isOperator ? hoster : customer, locks);
      if (isOperator || holder !== 'operator') holder = locks ? (isOperator ? 'operator' : 'customer') : undefined;
      else if (!locks) {
        await assert.rejects(done, DENIED);
        continue;
      }
      await done;
    }
    assert.equal(await isLocked(), holder !== undefined, `order ${order}`);
  }
});

test("operator's lock: the customer can clean the account up, and cannot use it by another route", async () => {
  const { hoster, customer, lock, isLocked } = await story();
  await customer('Set-Mailbox', { Identity, ForwardingAddress: 'cy', AddEmailAddress: ['a@own.test'] });
  await customer('Add-MailboxPermission', { Identity, User: 'cy' });
  await customer('Add-ADPermission', { Identity, User: 'cy' });
  const script = { Identity: 'mine', Mailbox: Identity };
  await customer('Set-SieveScript', { ...script, Script: 'keep;', Active: true });
  await lock(hoster, true);
  const detours = [
    ['Set-Mailbox', { Identity, ForwardingAddress: 'bo' }],
    ['Set-Mailbox', { Identity, PrimarySmtpAddress: 'old@own.test' }],
    ['Set-Mailbox', { Identity, RemoveEmailAddress: ['a@own.test'] }],
    ['Set-Mailbox', { Identity, EmailAddresses: ['b@own.test'] }],
    ['Remove-Mailbox', { Identity }],
    ['Add-MailboxPermission', { Identity, User: 'bo' }],
    ['Add-ADPermission', { Identity, User: 'bo' }],
    ['Set-SieveScript', { ...script, Script: 'redirect "bo@own.test";' }],
  ] as const;
  for (const [command, parameters] of detours) await assert.rejects(customer(command, parameters), DENIED, command);
  await customer('Set-SieveScript', { ...script, Active: false });
  await customer('Remove-MailboxPermission', { Identity, User: 'cy', SendAs: true });
  await customer('Set-Mailbox', { Identity, ForwardingAddress: 'none', Type: 'Shared' });
  await customer('Set-Mailbox', { Identity, Type: 'Regular', Password: 'new' });
  await hoster('Remove-Mailbox', { Identity });
  await customer('Connect-Mailbox', { Identity });
  await assert.rejects(lock(customer, false), DENIED);
  assert.equal(await isLocked(), true);
});
