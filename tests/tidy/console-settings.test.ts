/** The settings that the console compares, held against the registry, which the console itself may not import. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parametersOf } from '../../src/admin/parameters.ts';
import { executeLocally, registry } from '../../src/admin/registry.ts';
import { changesBetween, settingsIn, settingsSources } from '../../src/web/console/settings.ts';

test('console: settings: each Set- command has a Get- command with these parameters and columns', async () => {
  const { rows } = await executeLocally({ command: 'Get-Command', parameters: {} });
  const without = rows
    .map((row) => String(row['Name']))
    .filter((name) => name.startsWith('Set-') && !(name in settingsSources));
  assert.deepEqual(without, ['Set-ExchangeAdministratorPassword'], 'that one wants the old password');
  for (const [setter, { command, chosenBy = [], key = [], columns }] of Object.entries(settingsSources)) {
    const shown = registry.find(command).columns.map(({ name }) => name);
    for (const column of columns.concat(key)) assert.ok(shown.includes(column), `${command}: ${column}`);
    for (const each of [setter, command]) {
      const taken = parametersOf(registry.find(each)).map(({ name }) => name);
      for (const name of chosenBy) assert.ok(taken.includes(name), `${each} -${name}`);
    }
  }
});

test('console: settings: what changes by itself is no news; what was set, has come or has gone is', () => {
  const source = { command: 'Get-Thing', key: 'Name', columns: ['Addresses', 'Enabled'] };
  const row = { Name: 'a', Addresses: ['192.0.2.1 <node1>'], Enabled: true, ItemCount: 1 };
  const changes = (now: object) => changesBetween(settingsIn([row], source), settingsIn([{ ...row, ...now }], source));
  assert.deepEqual(changes({ Addresses: ['192.0.2.1 <node2>'], ItemCount: 2 }), []);
  assert.deepEqual(changes({ Enabled: false }), ['Enabled of a is off now; it was on.']);
  assert.deepEqual(changes({ Name: 'b', Addresses: null }), [
    'Addresses of a is not set now; it was "192.0.2.1".',
    'Enabled of a is not set now; it was on.',
    'Enabled of b is on now; it was not set.',
  ]);
});
