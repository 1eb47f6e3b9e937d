import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readFinding } from './rspamd-protocol.ts';

const read = (response: object) =>
  readFinding({ status: 200, text: JSON.stringify({ action: 'no action', ...response }) });

test('rspamd: an answer that is no verdict: says what it is', () => {
  assert.throws(() => readFinding({ status: 503, text: 'busy\r\n' }), /it answers 503 busy$/);
  for (const text of ['', 'no json', 'null', '{"action":1}'])
    assert.throws(() => readFinding({ status: 200, text }), /not in the format of rspamd/);
});

test('rspamd: its thresholds: the lowest for spam counts, and never that for a rejection', () => {
  const thresholds = { reject: 15, quarantine: null, 'rewrite subject': 8, 'add header': 6, greylist: 4 };
  assert.equal(read({ score: 9, required_score: 15, thresholds }).required, 6);
  for (const without of [{ required_score: 15 }, { required_score: null }, { thresholds: { reject: 15 } }])
    assert.equal(read({ score: 1, ...without }).required, undefined);
});

test('rspamd: words for the sender: one short line of ASCII', () => {
  const { reason } = read({ messages: { smtp_message: `nö\r\n250 OK ${'x'.repeat(1_000)}` } });
  assert.match(reason ?? '', /^n 250 OK x{1,200}$/);
});

test('rspamd: symbols of other rules: neither a virus nor a failed scan', () => {
  const names = ['R_SPF_FAIL', 'RBL_VIRUSFREE_BOTNET', 'RBL_VIRUSFREE_FAIL', 'CLAM_VIRUS_MACRO'];
  const symbols = Object.fromEntries(names.map((name) => [name, { options: ['x'] }]));
  const { virus, scanFault } = read({ groups: { antivirus: {} }, symbols });
  assert.deepEqual([virus, scanFault], [undefined, undefined]);
});
