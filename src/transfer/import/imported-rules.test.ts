import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { folderReferences, quotedString, withStrings } from '../../mail/sieve/folder-references.ts';
import { rewriteScripts } from './imported-rules.ts';
import { importWorld } from './testing/import-world.ts';
import { folderWith, mail } from './testing/old-files.ts';

const FOLDERS = ['Lists', 'Lists/Garden', 'Sent', 'Bücher', 'a_b', 'Say "hi"'];

function rewritten(text: string, separator: '.' | '/' = '.', folders = FOLDERS) {
  const [script] = rewriteScripts([{ name: 'x', text }], folders, { separator, dropped: ['mail'] });
  assert.ok(script);
  return script;
}

/** Writes each `$name` with braces, which the linter takes for a mistake in a plain string. */
const withVariables = (text: string): string =>
  `require "variables"; ${text.replace(/\$([\w.]*\w)/g, (_, name: string) => `\${${name}}`)}`;

test('imported rules: each way in which a folder was renamed: the rule names the new folder', () => {
  const names = {
    'Lists.Garden': 'Lists/Garden',
    'Lists/Garden': 'Lists/Garden',
    'INBOX.Lists.Garden': 'Lists/Garden',
    'INBOX/Lists': 'Lists',
    'mail/Lists': 'Lists',
    inbox: 'INBOX',
    'Sent Items': 'Sent',
    'INBOX.Gesendet': 'Sent',
    'B&APw-cher': 'Bücher',
    'a/b': 'a_b',
    'INBOX.Say "hi"': 'Say "hi"',
    'Lists.New': 'Lists/New',
    'INBOX.Spam': 'Junk',
  };
  for (const [old, now] of Object.entries(names))
    assert.equal(rewritten(`fileinto ${quotedString(old)};`).text, `fileinto ${quotedString(now)};`);
});

test('imported rules: a folder that the source lacks: the other names and the layout show how to read it', () => {
  const last = (script: { text: string }) => /"([^"]*)";$/.exec(script.text)?.[1];
  assert.equal(last(rewritten('fileinto "example.com";', '/')), 'example.com');
  assert.equal(last(rewritten('fileinto "Lists/Garden"; fileinto "example.com";')), 'example.com');
  assert.equal(last(rewritten('fileinto "Lists.Garden"; fileinto "A.B";', '/')), 'A/B');
  assert.equal(last(rewritten('fileinto "Lists"; fileinto "INBOX.New";')), 'INBOX/New');
  assert.equal(last(rewritten('fileinto "INBOX.Lists"; fileinto "INBOX.New";')), 'New');
  assert.equal(last(rewritten('fileinto "INBOX.Sub";', '.', ['INBOX/Sub', 'Sub'])), 'INBOX/Sub');
});

test('imported rules: every place that names a folder changes, and nothing else does', () => {
  const script = (name: string): string =>
    [
      '# rule:[Lists.Garden]',
      `if allof (header :is "subject" "Lists.Garden", mailboxexists ["${name}", "Sent"]) /* fileinto "Lists.Garden"; */`,
      `{\tFileInto :flags ["Lists.Garden"] :create  "${name}" ; }`,
      `if specialuse_exists "${name}" "\\\\Junk" { vacation :fcc "${name}" text:`,
      'fileinto "Lists.Garden";',
      '.',
      '; }',
    ].join('\r\n');
  assert.equal(rewritten(script('Lists.Garden')).text, script('Lists/Garden'));
});

test('imported rules: names in variables: rewritten where they are known, and reported where not', () => {
  const cases: [string, string, number][] = [
    [
      'set "f" "Sent Items"; if true { set "F" "Lists.Garden"; } fileinto "$f";',
      'set "f" "Sent"; if true { set "F" "Lists/Garden"; } fileinto "$f";',
      0,
    ],
    [
      'set "f" "Lists.Garden"; addflag "$f"; fileinto "$f";',
      'set "f" "Lists.Garden"; addflag "$f"; fileinto "Lists/Garden";',
      0,
    ],
    ['set "end" "Garden"; fileinto "INBOX.Lists.$end";', 'set "end" "Garden"; fileinto "Lists/Garden";', 0],
    ['fileinto :create "INBOX.Lists.$1";', 'fileinto :create "Lists/$1";', 1],
    ['set :lower "f" "Lists.$1"; fileinto "$f";', 'set :lower "f" "Lists/$1"; fileinto "$f";', 1],
    ['fileinto "Lists.$global.f";', 'fileinto "Lists/$global.f";', 1],
  ];
  for (const [old, now, remarks] of cases) {
    const script = rewritten(withVariables(old));
    assert.deepEqual([script.text, script.remarks.length], [withVariables(now), remarks]);
  }
});

test('imported rules: a shared folder: reported, and no private folder takes its name', () => {
  const { text, remarks, missingFolders } = rewritten('\nfileinto "shared.bo.Work";');
  assert.deepEqual([text, missingFolders], ['\nfileinto "shared.bo.Work";', []]);
  assert.match(remarks.join(), /^line 2: "shared\.bo\.Work" is a shared folder/);
  const named = rewritten('fileinto "Shared/bo@example.test/Sent Items";');
  assert.deepEqual([named.text, named.missingFolders], ['fileinto "Other Users/bo@example.test/Sent";', []]);
  assert.match(named.remarks.join(), /its owner must share it again/);
});

test('imported rules: any names among any comments: what is written is read back', async () => {
  const name = fc.string({ unit: fc.constantFrom('a', '"', '\\', '.', 'ü', '😀', '#', ';') });
  const gap = fc.constantFrom(' ', '\r\n', '\n', '# "x"\r\n', '/* \r\n" */');
  await fc.assert(
    fc.property(fc.constantFrom('', '\ufeff'), fc.array(fc.tuple(gap, name, name)), (mark, rules) => {
      const script = mark + rules.map(([blank, old]) => `fileinto${blank}${quotedString(old)};`).join('');
      const changes = new Map(folderReferences(script).map(({ token }, index) => [token, rules[index]?.[2] ?? '']));
      assert.deepEqual(
        folderReferences(withStrings(script, changes)).map((each) => each.name),
        rules.map((rule) => rule[2]),
      );
    }),
  );
});

test('imported rules: folders that only rules name: created for the scripts that run, unless a rule tests for them', async () => {
  const home = folderWith({
    'Maildir/cur/1:2,': mail('a'),
    'sieve/main.sieve': 'require ["include", "fileinto", "mailbox"]; include "part"; fileinto :create "Later";',
    'sieve/part.sieve': 'require ["fileinto", "mailbox"]; fileinto "A.B"; if mailboxexists "C" { fileinto "C"; }',
    'sieve/spare.sieve': 'require "fileinto"; fileinto "Unused";',
  });
  symlinkSync('main.sieve', join(home, 'sieve/dovecot.sieve'));
  const { bringFiles, folders, scripts } = await importWorld();
  await bringFiles(home);
  assert.deepEqual(folders(), ['(A)', 'A/B']);
  assert.match(scripts().find(({ name }) => name === 'part')?.text ?? '', /fileinto "A\/B"/);
});

test('imported rules: each kind of site: the script that ran there is active', async () => {
  const homes: [Record<string, string>, string | undefined][] = [
    [{ 'sieve/dovecot.sieve': 'keep;', 'sieve/other.sieve': 'stop;' }, 'keep;'],
    [{ 'sieve/other.sieve': 'stop;' }, undefined],
    [{ '.ispconfig.sieve': 'keep;' }, 'keep;'],
    [
      { '.ispconfig.sieve': 'keep;', '.sieve': 'keep;', '.ispconfig-before.sieve': 'keep;' },
      'require "include";\r\ninclude "ispconfig-before";\r\ninclude "imported";\r\ninclude "ispconfig";\r\n',
    ],
  ];
  for (const [files, active] of homes) {
    const { bringFiles, scripts } = await importWorld();
    await bringFiles(folderWith({ 'Maildir/cur/1:2,': mail('a'), ...files }));
    assert.equal(scripts().find(({ isActive }) => isActive)?.text, active);
  }
});

test("imported rules: a repeated import: a change in the source arrives, and the user's changes stay", async () => {
  const home = folderWith({ '.dovecot.sieve': 'keep;', 'sieve/edited.sieve': 'keep;', 'sieve/removed.sieve': 'keep;' });
  const { store, id, bringFiles, scripts } = await importWorld();
  await bringFiles(home);
  await store.scripts.change(id, (all) =>
    all
      .filter(({ name }) => name !== 'removed')
      .map((each) => (each.name === 'edited' ? { ...each, text: 'stop;' } : each)),
  );
  for (const file of ['.dovecot.sieve', 'sieve/edited.sieve']) writeFileSync(join(home, file), 'discard;');
  await bringFiles(home);
  assert.deepEqual(
    scripts()
      .map(({ name, text, isActive }) => `${name} ${text} ${isActive}`)
      .sort(),
    ['dovecot discard; true', 'edited stop; false'],
  );
});
