/** A test of a takeover as rows: for Test-Failover, and for Get-FailoverTest later. */
import type { FailoverTestEvent } from '../../cluster/register/failover-tests.ts';
import type { Column, Row } from '../command.ts';

export const failoverTestColumns: readonly Column[] = [
  { name: 'Event', type: 'text', description: 'Move or Crash.' },
  { name: 'From', type: 'text', description: 'The machine that served before.' },
  { name: 'To', type: 'text', description: 'The machine that served afterwards.' },
  {
    name: 'LongestSendMs',
    type: 'number',
    description: 'How long a sender waited at most until a message was taken.',
  },
  { name: 'LongestReadMs', type: 'number', description: 'How long a reader waited at most for an answer.' },
  { name: 'Sent', type: 'number', description: 'Messages that were accepted.' },
  { name: 'Lost', type: 'number', description: 'Of these, those that never arrived.' },
  {
    name: 'Doubled',
    type: 'number',
    description: 'Of these, those that came twice although their sender had the answer.',
  },
];

export function failoverTestRow(noticed: FailoverTestEvent): Row {
  return {
    Event: noticed.event,
    From: noticed.from,
    To: noticed.to,
    LongestSendMs: noticed.longestSendMs,
    LongestReadMs: noticed.longestReadMs,
    Sent: noticed.sent,
    Lost: noticed.lost,
    Doubled: noticed.doubled,
  };
}
