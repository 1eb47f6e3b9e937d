/** The role that docs/operations/administrator-roles.md names for a runbook can run the commands of that runbook. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isAllowed } from '../../src/admin/permissions.ts';
import { registry } from '../../src/admin/registry.ts';
import { exchangeRoles, permissionOf, roleNamed } from '../../src/admin/security/administrators.ts';

const read = (page: string): string => readFileSync(new URL(`../../docs/operations/${page}`, import.meta.url), 'utf8');

/** With its subsections. Without an anchor, the whole page. */
function sectionOf(page: string, anchor: string | undefined): string {
  if (anchor === undefined) return read(page);
  const anchorOf = (text: string) =>
    text
      .split('\n')[0]
      ?.toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-');
  return (
    read(page)
      .split(/^## /m)
      .find((text) => anchorOf(text) === anchor) ?? assert.fail(`${page}#${anchor}`)
  );
}

/** Those at the start of a command line or of a code span. */
function commandsIn(text: string) {
  const names = new Set(text.match(/(?<=^|holdfast |`)[A-Z][a-z]+-[A-Z]\w+/gm));
  return registry.commands.filter(({ name }) => names.has(name));
}

test('runbooks: the role that is named can run their commands, also for a customer, with exactly the listed exceptions', () => {
  const rows = [...read('administrator-roles.md').matchAll(/^\| \[.*\]\(([^#)]+)(?:#(.+?))?\) \| `(\w+)` \|(.*)\|$/gm)];
  assert.ok(rows.length >= 10, 'the table was found');
  for (const [row, page = '', anchor, name, except = ''] of rows) {
    const role = permissionOf[roleNamed[exchangeRoles.find((each) => each === name) ?? assert.fail(row)]];
    const commands = commandsIn(sectionOf(page, anchor));
    assert.notEqual(commands.length, 0, row);
    const refused = commands.filter(({ permission, confinedTo }) => !isAllowed(permission, role) || !confinedTo);
    assert.deepEqual(
      refused.map((each) => each.name),
      commandsIn(except).map((each) => each.name),
      row,
    );
  }
});

test('roles: whoever may add or change something may also list and remove it', () => {
  const byName = new Map(registry.commands.map((command) => [command.name, command]));
  for (const command of registry.commands.filter(({ change }) => change !== undefined)) {
    const [verb, noun] = command.name.split('-');
    const verbs = verb === 'Add' || verb === 'New' ? ['Get', 'Remove'] : ['Get'];
    for (const other of verbs.flatMap((each) => byName.get(`${each}-${noun}`) ?? [])) {
      assert.ok(isAllowed(other.permission, command.permission), `${command.name} without ${other.name}`);
      assert.ok(!command.confinedTo || other.confinedTo, `${command.name} without ${other.name} for a customer`);
    }
  }
});
