import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shownValue } from './labels.ts';
import { withZone } from './local-time.ts';
import { addressOf, parseRoute } from './route.ts';
import { changesOf, currentText, faultIn, rebased } from './task-input.ts';
import { limitSenders } from './tasks/groups.ts';
import { editAutoReply, editLimits, importUsers } from './tasks/users.ts';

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

test("console: times: they are shown and typed in the browser's zone, and sent with a zone", (t) => {
  const before = { ...process.env };
  t.after(() => (before['TZ'] === undefined ? delete process.env['TZ'] : Object.assign(process.env, before)));
  process.env['TZ'] = 'Asia/Kolkata';
  const time = '2027-01-11T02:30:00.000Z';
  for (const text of ['2027-01-11 08:00', '2027-01-11T08:00:00', shownValue(time, 'time')])
    assert.equal(withZone(text), time, text);
  for (const text of ['2:117', '7d', 'none', '2027-01-11', '2027-01-11 08:00Z', '1 2 3', ''])
    assert.equal(withZone(text), text);
  const task = editAutoReply({ Identity: 'a', StartTime: time, EndTime: time });
  assert.equal(currentText(task, { name: 'EndTime', kind: 'time' }), '2027-01-11T08:00');
  const changes = changesOf(
    task,
    { StartTime: { format: 'time-text' } },
    { StartTime: '2027-01-10T08:00', EndTime: '' },
  );
  assert.deepEqual(changes, { StartTime: '2027-01-10T02:30:00.000Z', EndTime: 'none' });
});

test('console: a dialog: input that would have no effect is refused in its own words', () => {
  const reply = editAutoReply({ Identity: 'a', InternalMessage: 'Away', Subject: 'Old' });
  assert.match(faultIn(reply, { InternalMessage: '' }) ?? '', /“Text” cannot be empty/);
  assert.equal(faultIn(reply, { Subject: '' }), undefined);
  for (const typed of [{}, { FromCsv: 'a', FromPasswdFile: 'b' }])
    assert.match(faultIn(importUsers([]), typed) ?? '', /^Choose one file/);
});

test('console: a dialog: another administrator has changed its list: the changes of both are sent', () => {
  const name = 'AcceptMessagesOnlyFrom';
  const properties = { [name]: { type: 'array' } };
  const before = limitSenders({ Identity: 'team', [name]: ['a', 'b', 'c'] });
  const { task, typed } = rebased(before, properties, { [name]: 'b, c, mine' }, { [name]: ['a', 'c', 'theirs'] });
  assert.deepEqual(changesOf(task, properties, typed), { [name]: ['c', 'mine', 'theirs'] });
});
