/**
 * Our interpreter beside Pigeonhole's `sieve-test`, on the same scripts and the same real mail.
 * docs/guide/mail-rules.md lists where the two differ on purpose; the scripts avoid those.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { SeededRandom } from '../../src/base/random.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { REQUIRE_ALL, ScriptMaker } from '../../src/mail/sieve/testing/made-scripts.ts';
import { actionLines, RECIPIENT, SENDER, tryScript } from '../../src/mail/sieve/testing/try-script.ts';
import { MESSAGE, MISTAKES, OLD_FLAG_SCRIPTS, SCRIPTS, TESTS } from '../../src/mail/sieve/testing/written-scripts.ts';
import { corpusMails } from '../../src/mail/testing/corpus.ts';
import { skipWithout } from '../support/skip-without.ts';

const skip = skipWithout(['sieve-test']);
const STEP = Number(process.env['HOLDFAST_SIEVE_STEP'] ?? 25);
/** An address without a local part, the year 0102, a boundary that is not the declared one. */
const MALFORMED = /^spam-2\/(?:00104|00675|00710|01214)\./;
const folder = mkdtempSync(join(tmpdir(), 'holdfast-pigeonhole-'));
after(() => rmSync(folder, { recursive: true, force: true }));
chmodSync(folder, 0o777);
writeFileSync(
  join(folder, 'dovecot.conf'),
  `mail_location = maildir:${folder}/Maildir
mail_home = ${folder}
${process.getuid?.() === 0 ? 'mail_uid = 65534\nmail_gid = 65534' : ''}
first_valid_uid = 1
ssl = no
hostname = peer.test
postmaster_address = postmaster@example.test
plugin {
  sieve = file:${folder}/none;active=${folder}/none.sieve
  sieve_extensions = +vacation-seconds +special-use +imapflags
  sieve_vacation_min_period = 0
}
`,
);

/** Its actions in the form of actionLines, or the line of the first mistake. */
function pigeonhole(script: string, message: Buffer): readonly string[] | number {
  // Debian's build lacks this one.
  writeFileSync(join(folder, 'script.sieve'), script.replace('"ereject",', ''));
  writeFileSync(join(folder, 'message.eml'), message);
  const envelope = ['-f', SENDER, '-r', RECIPIENT, '-a', RECIPIENT];
  const words = ['-C', '-c', 'dovecot.conf', ...envelope, join(folder, 'script.sieve'), join(folder, 'message.eml')];
  const { stdout, stderr, status } = spawnSync('sieve-test', words, {
    cwd: folder,
    encoding: 'utf8',
    timeout: HANG_LIMIT_MS,
  });
  if (status !== 0) return Number(/line (\d+): error/.exec(stderr)?.[1] ?? assert.fail(stderr));
  const actions = stdout.split('\n * ').slice(1);
  return actions.flatMap(lineOf).sort();
}

function lineOf(action: string): readonly string[] {
  const behind = (words: string): string | undefined => new RegExp(`${words} *: (.*)`).exec(action)?.[1];
  const flags = behind('add IMAP flags')?.toLowerCase().split(' ') ?? [];
  if (action.startsWith('store')) return [['store', behind('in folder'), ...[...new Set(flags)].sort()].join(' ')];
  if (action.startsWith('redirect')) return [`redirect ${behind('message to')?.slice(1, -1)}`];
  if (action.startsWith('reject')) return [`reject ${behind('reason')}`];
  if (action.startsWith('send notification')) {
    const recipients = action.match(/(?<=\+ (?:To|Cc): <?)[^<>\s]+/g) ?? [];
    return [['notify', behind('importance'), behind('=> subject') ?? '-', ...recipients].join(' ')];
  }
  return action.startsWith('discard') ? [] : [`vacation ${behind('seconds')}`];
}

test('Pigeonhole: the scripts that were written by hand: do there what they do here', { skip }, () => {
  for (const [condition, holds] of TESTS) {
    const actions = pigeonhole(`${REQUIRE_ALL} if ${condition} { discard; }`, MESSAGE);
    assert.deepEqual(actions, holds ? [] : ['store INBOX'], condition);
  }
  for (const [script, ...actions] of SCRIPTS)
    assert.deepEqual(pigeonhole(`${REQUIRE_ALL}\n${script}\n`, MESSAGE), actions, script);
  for (const [script, ...actions] of OLD_FLAG_SCRIPTS) assert.deepEqual(pigeonhole(script, MESSAGE), actions, script);
  for (const [script, line] of MISTAKES) assert.equal(pigeonhole(`${REQUIRE_ALL}\n${script}\n`, MESSAGE), line, script);
});

test('Pigeonhole: generated scripts on real mail: give the same actions', { skip }, (t) => {
  const counts = { messages: 0, actions: 0 };
  for (const [seed, { name, bytes }] of [...corpusMails(STEP)].entries()) {
    if (MALFORMED.test(name)) continue;
    const script = new ScriptMaker(new SeededRandom(seed), bytes).script();
    const ours = actionLines(tryScript(script, bytes));
    assert.deepEqual(ours, pigeonhole(script, bytes), `${name}\n${script}`);
    counts.messages += 1;
    counts.actions += ours.length;
  }
  t.diagnostic(`${counts.messages} messages, ${counts.actions} actions`);
  assert.ok(counts.actions > 5 * counts.messages, 'the scripts do something');
});
