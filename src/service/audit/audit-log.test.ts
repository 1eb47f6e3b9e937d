import assert from 'node:assert/strict';
import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { AuditRecord } from '../../admin/security/audit-methods.ts';
import { silentLogger } from '../../base/logger.ts';
import { Problem } from '../../base/problem.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { AuditFiles } from './audit-files.ts';
import { AuditLog, type AuditLogOptions, auditLimits } from './audit-log.ts';
import { auditedCommand } from './audited-command.ts';

function twoHosts(t: TestContext) {
  const parent = mkdtempSync(join(tmpdir(), 'holdfast-audit-'));
  t.after(() => rmSync(parent, { recursive: true }));
  const [clock, away, warnings] = [new ManualClock(), new Set<string>(), [] as string[]];
  const logs: Record<string, AuditLog> = {};
  const start = (host: string): AuditLog => {
    const ask: AuditLogOptions['ask'] = async (other, method, request) => {
      if (away.has(other)) throw new Problem('Unreachable', `${other} is away`);
      const { carryOut } = logs[other]?.handlers.find((each) => each.method.name === method.name) ?? assert.fail();
      return (await carryOut(request, { caller: host })) as never;
    };
    logs[host] = new AuditLog({
      folder: join(parent, host),
      others: () => [host === 'a' ? 'b' : 'a'],
      ask,
      clock,
      logger: silentLogger,
    });
    return logs[host];
  };
  const [a] = [start('a'), start('b')];
  const origin = { caller: 'anna', source: 'Console', address: '192.0.2.7' };
  const give = (command: string, parameters: object, run = async () => undefined) =>
    auditedCommand(
      { log: a, host: 'a', clock, origin, warn: (line) => warnings.push(line) },
      { command, parameters },
      run,
    );
  const keptBy = (host: string): Promise<readonly AuditRecord[]> =>
    new AuditFiles(join(parent, host)).search({ limit: 99 });
  return { parent, clock, away, warnings, a, start, give, keptBy };
}

test('audit log: a change is on both hosts before it runs, then with its result; reading and -WhatIf leave nothing', async (t) => {
  const { give, keptBy } = twoHosts(t);
  await give('Get-Mailbox', {});
  await give('Remove-Mailbox', { Identity: 'bob', WhatIf: true });
  await give('remove-mailbox', { Identity: 'bob' }, async () => {
    assert.deepEqual(
      (await keptBy('b')).map(({ command, result }) => [command, result]),
      [['Remove-Mailbox', undefined]],
    );
  });
  assert.partialDeepStrictEqual(await keptBy('b'), [
    { caller: 'anna', address: '192.0.2.7', object: 'bob', result: 'Succeeded' },
  ]);
  assert.deepEqual(await keptBy('a'), await keptBy('b'));
});

test('audit log: no secret is kept: not of a password, a misspelt parameter, or an error that quotes them', async (t) => {
  const { give, keptBy } = twoHosts(t);
  const refuse = () => Promise.reject(new Problem('PasswordUnfit', 'hunter2 is too short'));
  await assert.rejects(give('Set-Mailbox', { Identity: 'bob', Password: 'hunter2', Pasword: 'hunter2' }, refuse));
  const records = await keptBy('a');
  assert.partialDeepStrictEqual(records, [
    { result: 'Failed', error: 'PasswordUnfit', parameters: { Identity: 'bob' } },
  ]);
  assert.doesNotMatch(JSON.stringify(records), /hunter2/);
});

test('audit log: a host that was away, or whose file is torn, catches up; after a year a day is removed', async (t) => {
  const { parent, clock, away, a, start, give, keptBy } = twoHosts(t);
  await give('Remove-Mailbox', { Identity: 'first' });
  appendFileSync(join(parent, 'b', readdirSync(join(parent, 'b'))[0] ?? ''), '{"id":"torn');
  away.add('b');
  clock.jumpWall(1);
  await give('Remove-Mailbox', { Identity: 'second' });
  await a.catchUpOthers();
  assert.equal((await keptBy('b')).length, 1);
  away.clear();
  start('b');
  await a.catchUpOthers();
  assert.deepEqual(
    (await keptBy('b')).map(({ object, result }) => `${object} ${result}`),
    ['second Succeeded', 'first Succeeded'],
  );
  await clock.advance(auditLimits.keptMs + 24 * 3_600_000);
  await a.catchUpOthers();
  assert.deepEqual(await keptBy('a'), []);
});

test('audit log: no host can write it: the command runs all the same, with a warning', async (t) => {
  const { parent, away, give, warnings } = twoHosts(t);
  writeFileSync(join(parent, 'a'), '');
  away.add('b');
  const run = t.mock.fn(async () => undefined);
  await give('Remove-Mailbox', { Identity: 'bob' }, run);
  assert.equal(run.mock.callCount(), 1);
  assert.match(warnings.join(), /no host has written this command/);
});
