import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressOf, parseRoute } from './route.ts';
import { changesOf } from './task-input.ts';
import { editLimits } from './tasks/users.ts';

test('console: a dialog: only edited fields are sent, and a cleared limit returns to the default', () => {
  const task = editLimits({
    Identity: 'a',
    ProhibitSendReceiveQuota: '1GB',
    IssueWarningQuota: '900MB',
    MessageLimit: 5,
  });
  const typed = { ProhibitSendReceiveQuota: '2GB', IssueWarningQuota: '', MessageLimit: '5' };
  assert.deepEqual(changesOf(task, {}, typed), { ProhibitSendReceiveQuota: '2GB', IssueWarningQuota: 'default' });
});

test('console: addresses of pages: any name survives, and so does a lone percent sign', () => {
  for (const detail of ['a+b/c?d#e%@example.test', 'mbx01\\First Storage Group', 'größe'])
    assert.deepEqual(parseRoute(addressOf('x', detail, { q: detail })), { page: 'x', detail, query: { q: detail } });
  assert.equal(parseRoute('#mailboxes/100%').detail, '100%');
});
