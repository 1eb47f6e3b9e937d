/** The demo in a network namespace whose only address is 127.0.0.1, as on macOS. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { skipWithoutLab } from '../support/network-lab.ts';
import { HOLDFAST, runProgram } from '../support/program.ts';

const SCRIPT = `
  ip link set lo up && ip address del 127.0.0.1/8 dev lo && ip address add 127.0.0.1/32 dev lo || exit 1
  "$1" demo --data demo --users 1 >output 2>&1 & demo=$!
  trap 'kill $demo; wait; cat output' EXIT
  until grep -q 'is ready' output; do kill -0 $demo && sleep 0.2 || exit 1; done
  printf 'Subject: hello\\r\\n\\r\\nhello\\r\\n' | curl -sS smtp://127.0.0.1:2025 --mail-from me@outside.test --mail-rcpt user1@example.test -T -
  until curl -sS imap://127.0.0.1:2143 -u user1@example.test:demo -X 'STATUS INBOX (MESSAGES)' | grep 'MESSAGES 1'; do sleep 0.2; done
`;

test('demo: a machine without loopback aliases: all hosts share 127.0.0.1, and mail arrives', {
  skip: skipWithoutLab(),
}, async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-one-address-'));
  t.after(() => rmSync(cwd, { recursive: true, force: true }));
  const { code, stdout, stderr } = await runProgram('unshare', ['--net', 'sh', '-c', SCRIPT, 'sh', HOLDFAST], { cwd });
  assert.equal(code, 0, `${stdout.toString()}${stderr}`);
  assert.match(stdout.toString(), /mbx01-node2 +127\.0\.0\.1, /);
});
