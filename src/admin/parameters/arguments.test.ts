import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isProblem } from '../../base/problem.ts';
import { registry } from '../registry.ts';
import { parseArguments } from './arguments.ts';

const parse = (name: string, ...words: string[]) => parseArguments(registry.find(name), words);

test('arguments: a password without a value: to be asked for; with one, as ever', () => {
  const read = (...words: string[]) => {
    const { parameters, secrets } = parseArguments(registry.find('Set-Mailbox'), words);
    return [parameters, secrets];
  };
  assert.deepEqual(read('anna', '-Password'), [{ Identity: 'anna' }, ['Password']]);
  assert.deepEqual(read('-Password', '-MessageLimit', '5', 'anna'), [
    { Identity: 'anna', MessageLimit: '5' },
    ['Password'],
  ]);
  assert.deepEqual(read('anna', '-Password', 'a', 'b'), [{ Identity: 'anna', Password: 'a b' }, []]);
  assert.throws(() => read('anna', '-MessageLimit'), /needs a value/);
});

test('arguments: names in any case, shortened, with one dash or two: the same parameter', () => {
  for (const words of [
    ['-Identity', 'mbx01', '-TargetMachine', 'node2', '-MoveComment', 'x'],
    ['mbx01', '-targetmachine', 'node2', '-movecomment:x'],
    ['--Identity', 'mbx01', '--target', 'node2', '-m', 'x'],
  ]) {
    const { parameters } = parse('Move-ClusteredMailboxServer', ...words);
    assert.deepEqual(parameters, { Identity: 'mbx01', TargetMachine: 'node2', MoveComment: 'x' });
  }
});

test('arguments: a shortened name that may be two: refused, both are named', () => {
  assert.throws(() => parse('Suspend-StorageGroupCopy', 'a', '-S', 'x'), {
    code: 'ArgumentInvalid',
    message: /-S may be -SuspendComment or -StandbyMachine/,
  });
});

test('arguments: switches: on by their name, off by :false, however it is written', () => {
  const confirm = (...words: string[]) => parse('Move-ClusteredMailboxServer', ...words).confirm;
  assert.equal(confirm(), undefined);
  for (const on of [['-Confirm'], ['-Confirm:true'], ['-Confirm:$true'], ['-Confirm', '$true'], ['--confirm=TRUE']]) {
    assert.equal(confirm(...on), true, on.join(' '));
  }
  for (const off of [['-Confirm:false'], ['-Confirm:$false'], ['-Confirm', '$false'], ['-Confirm', 'false']]) {
    assert.equal(confirm(...off), false, off.join(' '));
  }
  assert.deepEqual(parse('Update-StorageGroupCopy', 'a', '-DeleteExistingFiles').parameters, {
    Identity: 'a',
    DeleteExistingFiles: true,
  });
  assert.throws(() => parse('Update-StorageGroupCopy', '-ManualResume:maybe'), /is true or false/);
});

test('arguments: a shell has eaten $true or $false: what is left means false, and a warning says how to type it', () => {
  const { confirm, warnings } = parse('Move-ClusteredMailboxServer', '-Confirm:');
  assert.equal(confirm, false);
  assert.match(warnings.join(), /-Confirm: has no value.*treated as false.*type -Confirm:true or '-Confirm:\$true'/);
  assert.throws(
    () => parse('Set-StorageGroup', 'a', '-CircularLoggingEnabled'),
    /needs a value: type .*:true or .*:false/,
  );
  assert.equal(parse('Set-StorageGroup', 'a', '-Circular', 'false').parameters['CircularLoggingEnabled'], false);
});

test('arguments: a name with spaces and without quotes: is one name where nothing else can be meant', () => {
  const identity = (...words: string[]) => parse('Suspend-StorageGroupCopy', ...words).parameters;
  assert.deepEqual(identity('First', 'Storage', 'Group', '-SuspendComment', 'a', 'new', 'disk'), {
    Identity: 'First Storage Group',
    SuspendComment: 'a new disk',
  });
  assert.deepEqual(identity('-Identity', 'First', 'Storage', 'Group'), { Identity: 'First Storage Group' });
  assert.deepEqual(identity('-SuspendComment', 'x', 'a'), { Identity: 'a', SuspendComment: 'x' });
  assert.throws(() => identity('-SuspendComment', 'a', 'disk', 'First', 'Storage'), /quote a name with spaces/);
  assert.throws(() => parse('Backup-StorageGroup', 'First', 'Storage', 'Group', '/backup'), /quote a name with spaces/);
});

test('arguments: lists: blanks around their commas, as PowerShell has them', () => {
  const members = (...words: string[]) => parse('Add-DistributionGroupMember', ...words).parameters;
  const expected = { Identity: 'sales', Member: ['anna', 'bo', 'cy'] };
  assert.deepEqual(members('sales', '-Member', 'anna,', 'bo', ',cy'), expected);
  assert.deepEqual(members('sales', 'anna', ',', 'bo,', 'cy'), expected);
  assert.deepEqual(members('-Member', 'anna,', 'bo,cy', 'sales'), expected);
  const password = parse('New-Mailbox', '-Password', 'a,', 'anna@example.test').parameters;
  assert.deepEqual(password, { Password: 'a,', Identity: 'anna@example.test' });
});

test('arguments: names of files, which the shell has put in the place of *: refused', () => {
  const words = ['out', '-AddressSpaces', 'a.txt', 'b.txt', 'c.txt', '-SmartHosts', 'relay.example.net'];
  assert.throws(() => parse('New-SendConnector', ...words), /unexpected argument "b\.txt".*\* *\./);
});

test('arguments: digits in names, sizes for numbers of bytes', () => {
  assert.throws(() => parse('Get-Mailbox', '-IPv4Address', 'x'), /it has no parameter -IPv4Address/);
  const { parameters } = parse('Update-StorageGroupCopy', 'a', '-MaxBytesPerSecond', '10MB');
  assert.equal(parameters['MaxBytesPerSecond'], 10 * 2 ** 20);
  assert.throws(() => parse('Get-Mailbox', '-ResultSize', '10MB'), /is a whole number/);
});

test('arguments: what the shell understands itself is not passed on', () => {
  const given = parse('Get-Mailbox', '--format=json', '--data', '/x', '-ResultSize', '5');
  assert.deepEqual([given.format, given.data, given.parameters], ['Json', '/x', { ResultSize: 5 }]);
  assert.equal(parse('Get-Mailbox', '-?').help, true);
});

test("arguments: Exchange's other names of a parameter are understood", () => {
  const { parameters } = parse('New-Mailbox', '-Name', 'Anna', '-UserPrincipalName', 'anna@example.test');
  assert.deepEqual(parameters, { DisplayName: 'Anna', Identity: 'anna@example.test' });
});

test('arguments: a missing value, a parameter too many, given twice, unknown, not a number: refused in words', () => {
  assert.throws(() => parse('Get-Mailbox', '-Identity'), /-Identity needs a value/);
  assert.throws(() => parse('Get-Mailbox', '-Identity', '-Server'), /-Identity needs a value/);
  assert.throws(() => parse('Get-ClusterVersion', 'b'), /unexpected argument "b"/);
  assert.throws(() => parse('Get-Mailbox', '-Identity', 'a', '-Identity', 'b'), /-Identity is given twice/);
  assert.throws(() => parse('Get-Mailbox', '-Nonsense', 'a'), /it has no parameter -Nonsense/);
  assert.throws(() => parse('Get-Mailbox', '-ResultSize', '1e3'), /-ResultSize is a whole number/);
  assert.throws(() => parse('Get-Mailbox', '-WhatIf'), /it has no parameter -WhatIf/);
  assert.throws(() => parse('Get-Mailbox', '-Format', 'Xml'), /-Format is Table, List, Json, Csv, not "Xml"/);
  assert.throws(() => parse('Get-Mailbox', ...Array.from({ length: 201 }, () => 'x')), /more than 200 words/);
});

test('arguments: any words: parsed or refused with a Problem, and no name reaches an object prototype', async () => {
  const word = fc.oneof(
    fc.string(),
    fc.constantFrom('-Identity', '-__proto__', '-constructor', '-Force', '-F', '--', '-', ':'),
  );
  await fc.assert(
    fc.property(fc.constantFrom(...registry.commands), fc.array(word, { maxLength: 8 }), (command, words) => {
      try {
        const { parameters } = parseArguments(command, words);
        assert.equal(Object.getPrototypeOf(parameters), Object.prototype);
        for (const name of Object.keys(parameters)) assert.ok(name in command.parameters.shape || name === 'WhatIf');
      } catch (error) {
        assert.ok(isProblem(error, 'ArgumentInvalid'), String(error));
      }
    }),
  );
});

test('arguments: Import-Mailbox -Credential: who logs in to the old server', () => {
  assert.deepEqual(parse('Import-Mailbox', '-Credential', 'anna.b').parameters, { User: 'anna.b' });
});
