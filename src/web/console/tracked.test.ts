import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messagesIn } from './tracked.ts';

const event = (id: string, kind: string, ...recipients: string[]) => ({
  InternalMessageId: id,
  EventId: kind,
  Recipients: recipients,
});

test('console: tracking: events of several messages: the newest message first, with the state of its recipients', () => {
  const messages = messagesIn([
    event('1', 'RECEIVE', 'a', 'b'),
    event('2', 'RECEIVE', 'group'),
    event('1', 'DEFER', 'a', 'b'),
    event('2', 'DELIVER', 'member'),
    event('2', 'QUEUE', 'member'),
    event('1', 'SEND', 'a'),
    event('1', 'FAIL', 'b'),
    event('1', 'DSN', 'b'),
    event('3', 'REJECT'),
    event('4', 'RECEIVE', 'a'),
  ]);
  assert.deepEqual(
    messages.map(({ key, outcomes }) => `${key}: ${outcomes.join()}`),
    ['4: RECEIVE', '3: REJECT', '2: DELIVER', '1: SEND,FAIL'],
  );
});

test('console: tracking: a release reaches a user, a group and another server: only the last counts as sent', () => {
  const viaTeam = { ...event('2', 'DELIVER', 'member'), Detail: 'addressed to team' };
  const messages = messagesIn([
    ...['QUARANTINE', 'QUEUE', 'DELIVER', 'SEND'].map((kind) => event('1', kind, 'anna')),
    event('2', 'QUARANTINE', 'team'),
    viaTeam,
    event('2', 'SEND', 'team'),
    ...['QUARANTINE', 'QUEUE', 'SEND'].map((kind) => event('3', kind, 'far')),
  ]);
  assert.deepEqual(
    messages.map(({ outcomes, events }) => `${outcomes.join()}: ${String(events.at(-1)?.['EventId'])}`),
    ['SEND: SEND', 'DELIVER: Passed on', 'DELIVER: Passed on'],
  );
});
