/** Tab completion in the real shells: what a person gets who has typed these words and presses the key. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { hasProgram } from '../../scripts/peers.ts';
import { runHoldfast } from '../support/program.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-completion-'));
after(() => rmSync(folder, { recursive: true }));

async function scriptFor(shell: string): Promise<string> {
  const path = join(folder, shell);
  writeFileSync(path, (await runHoldfast(['completion', shell])).stdout);
  return path;
}

/** How to ask each shell; `words` as typed, the last one to be completed. */
const shells: Readonly<Record<string, (script: string, words: readonly string[]) => readonly string[]>> = {
  bash: (script, words) => [
    '-c',
    `source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _holdfast; printf '%s\\n' "\${COMPREPLY[@]}"`,
    script,
    ...words,
  ],
  // Without a terminal there is no completion system: what the function offers to it is looked at instead.
  zsh: (script, words) => [
    '-c',
    `compdef() { :; }; compadd() { print -l -- "\${(@M)@[4,-1]:#(#i)$last*}"; }; setopt extendedglob
     source "$1"; shift; words=("$@"); CURRENT=$#; last=\${words[-1]}; _holdfast`,
    'zsh',
    script,
    ...words,
  ],
  fish: (script, words) => ['-c', `source ${script}; complete -C '${words.join(' ')}' | string split -f1 \\t; true`],
};

for (const [shell, ask] of Object.entries(shells)) {
  test(`completion: ${shell}: commands, parameters and choices, in any letter case`, {
    skip: hasProgram(shell) ? false : `no ${shell}`,
  }, async () => {
    const script = await scriptFor(shell);
    const complete = (...words: string[]): readonly string[] =>
      execFileSync(shell, ask(script, words), { encoding: 'utf8' }).trim().split('\n');
    assert.deepEqual(complete('holdfast', 'Get-Mailbox').toSorted(), [
      'Get-Mailbox',
      'Get-MailboxAccess',
      'Get-MailboxAutoReplyConfiguration',
      'Get-MailboxCalendarFolder',
      'Get-MailboxDatabase',
      'Get-MailboxErasure',
      'Get-MailboxFolderPermission',
      'Get-MailboxPermission',
      'Get-MailboxServer',
      'Get-MailboxStatistics',
    ]);
    assert.ok(complete('holdfast', 'get-mailb').includes('Get-Mailbox'));
    assert.ok(complete('holdfast', 'form').includes('form-cluster'));
    assert.deepEqual(complete('holdfast', 'Move-ClusteredMailboxServer', '-T'), ['-TargetMachine']);
    assert.deepEqual(complete('holdfast', 'Get-Mailbox', '-Format', 'J'), ['Json']);
  });
}

test('completion: another shell: refused, the nearest is named', async () => {
  const { code, stderr } = await runHoldfast(['completion', 'fsh']);
  assert.equal(code, 1);
  assert.match(stderr, /Did you mean fish\./);
});
