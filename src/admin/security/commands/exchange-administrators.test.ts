import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem } from '../../../base/problem.ts';
import { MAX_ADMINISTRATORS } from '../../../cluster/limits.ts';
import type { Row } from '../../command.ts';
import { execute } from '../../registry.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const Password = 'twelve letters';
const EVIL = `<script>alert("1")</script> 'O"Neill`;

async function run(cluster: FakeCluster, command: string, parameters: object = {}): Promise<readonly Row[]> {
  return (await execute(cluster, { command: `${command}-ExchangeAdministrator`, parameters }, 'Server Administrator'))
    .rows;
}

const refusedAs = (code: string) => (error: unknown) => isProblem(error, code);

test('administrators: made, changed, removed: the password is hashed and never shown', async () => {
  const cluster = new FakeCluster();
  await run(cluster, 'Add', { Identity: 'Anna', Role: 'ServerAdmin', Password });
  const [made] = await run(cluster, 'Add', { Identity: EVIL, Role: 'ViewOnlyAdmin', Password });
  assert.deepEqual([made?.['Identity'], made?.['Role']], [EVIL, 'ViewOnlyAdmin']);
  const rows = await run(cluster, 'Get');
  assert.deepEqual(
    rows.map(({ Identity }) => Identity),
    ['Anna', EVIL],
  );
  assert.doesNotMatch(JSON.stringify(rows), /twelve|hash/);
  await run(cluster, 'Set', { Identity: 'anna', Password: 'another password' });
  assert.equal(cluster.administrators['Anna']?.credential, '$hash$another password');
  assert.equal(cluster.administrators['Anna']?.role, 'all', 'what is not given stays');
  await run(cluster, 'Remove', { Identity: EVIL });
  assert.deepEqual(Object.keys(cluster.administrators), ['Anna']);
});

test('administrators: twice the same name, a short password, names that objects have: refused', async () => {
  const cluster = new FakeCluster();
  const add = (Identity: string, secret = Password) =>
    run(cluster, 'Add', { Identity, Role: 'ServerAdmin', Password: secret });
  await add('anna');
  await assert.rejects(add('ANNA'), refusedAs('AdministratorExists'));
  await assert.rejects(add('ben', 'short'), refusedAs('ParameterInvalid'));
  await assert.rejects(run(cluster, 'Add', { Identity: 'ben', Role: 'ServerAdmin' }), /a password is required/);
  await assert.rejects(add('constructor'), refusedAs('ParameterInvalid'));
  await assert.rejects(run(cluster, 'Set', { Identity: 'anna' }), refusedAs('ParameterInvalid'));
  await assert.rejects(run(cluster, 'Remove', { Identity: 'nobody' }), refusedAs('AdministratorNotFound'));
  for (let index = 1; index < MAX_ADMINISTRATORS; index++) await add(`a${index}`);
  await assert.rejects(add('one more'), /there are 50 already/);
});

test('administrators: the last one with all rights: neither removed nor made a watcher by accident', async () => {
  const cluster = new FakeCluster();
  for (const [Identity, Role] of [
    ['anna', 'ServerAdmin'],
    ['ben', 'ServerAdmin'],
    ['eve', 'ViewOnlyAdmin'],
  ])
    await run(cluster, 'Add', { Identity, Role, Password });
  // Each takes the rights of the other, at the same moment.
  const both = await Promise.allSettled([
    run(cluster, 'Remove', { Identity: 'anna' }),
    run(cluster, 'Set', { Identity: 'ben', Role: 'ViewOnlyAdmin' }),
  ]);
  assert.deepEqual(
    both.map(({ status }) => status),
    ['fulfilled', 'rejected'],
  );
  await assert.rejects(run(cluster, 'Remove', { Identity: 'ben' }), refusedAs('LastAdministrator'));
  await run(cluster, 'Remove', { Identity: 'ben', Force: true });
  assert.deepEqual(Object.keys(cluster.administrators), ['eve']);
});

test('administrators: who may only look: runs what shows something, and is told what he lacks', async () => {
  const cluster = new FakeCluster();
  const look = (command: string, parameters: object) =>
    execute(cluster, { command, parameters }, 'View-Only Administrator');
  await look('Get-ExchangeAdministrator', {});
  const add = look('Add-ExchangeAdministrator', { Identity: 'eve', Role: 'ServerAdmin', Password });
  await assert.rejects(add, /needs the role Server Administrator, and you have View-Only Administrator/);
});

test('administrators: any role: his own password, with the old one, and nobody else’s', async () => {
  const cluster = new FakeCluster();
  await run(cluster, 'Add', { Identity: 'eve', Role: 'ViewOnlyAdmin', Password });
  await run(cluster, 'Add', { Identity: 'anna', Role: 'ServerAdmin', Password });
  const set = (parameters: object) =>
    execute(
      cluster,
      { command: 'Set-ExchangeAdministratorPassword', parameters: { NewPassword: 'another password', ...parameters } },
      'View-Only Administrator',
    );
  await assert.rejects(set({ OldPassword: Password }), /you are not logged in by name/);
  cluster.caller = { name: 'eve', session: 'hash of it' };
  await assert.rejects(set({ OldPassword: 'wrong' }), refusedAs('LoginRefused'));
  await assert.rejects(set({}), refusedAs('ParameterInvalid'));
  await assert.rejects(set({ OldPassword: Password, NewPassword: 'short' }), refusedAs('ParameterInvalid'));
  await assert.rejects(set({ Identity: 'anna', OldPassword: Password }), refusedAs('PermissionDenied'));
  await set({ Identity: 'Eve', OldPassword: Password });
  const { eve, anna } = cluster.administrators;
  assert.deepEqual([eve?.credential, eve?.keptSession], ['$hash$another password', 'hash of it']);
  assert.equal(anna?.credential, `$hash$${Password}`);
  await run(cluster, 'Set', { Identity: 'eve', Password });
  assert.equal(cluster.administrators['eve']?.keptSession, undefined, 'set by somebody else it ends all sessions');
});
