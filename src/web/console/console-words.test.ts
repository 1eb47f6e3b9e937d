import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { FakeCluster } from '../../admin/testing/fake-cluster.ts';
import { overviewOf } from '../../admin/testing/overview-of.ts';
import { EventReader } from '../parts/event-reader.ts';
import { size } from '../parts/sizes.ts';
import { eventsBetween } from './cluster-events.ts';
import { commandLine } from './command-line.ts';
import { describeCopy, duration, progressIn, timeSpan, workOf } from './format.ts';

test('console: how far a command is: by what it says', () => {
  const lines = ['anna@x.test: 1200 of 4800 messages, 350 a second, 54 s left', '45 % of 800 MiB', 'looking', '0 of 0'];
  assert.deepEqual(lines.map(progressIn), [0.25, 0.45, undefined, undefined]);
});

test('console: events: cut anywhere, with signs of life between', () => {
  const stream =
    ': nothing new\n\nevent: picture\ndata: {"a":1}\n\n: x\n\ndata: 2\n\nid: 1\r\nevent:state\r\ndata:3\r\ndata: 4\r\n\r\n';
  const expected = [
    { kind: 'picture', data: '{"a":1}' },
    { kind: 'message', data: '2' },
    { kind: 'state', data: '3\n4' },
  ];
  for (let cut = 0; cut <= stream.length; cut++) {
    const reader = new EventReader();
    assert.deepEqual([...reader.read(stream.slice(0, cut)), ...reader.read(stream.slice(cut))], expected);
  }
});

test('console: the command line: a shell reads it as it was typed in the form', () => {
  const names = ["O'Neil", '<script>', '$(id)', 'a b', '-x', '', 'größe', '\\'];
  for (const name of names) {
    const line = commandLine('Set-Mailbox', { DisplayName: name }).replace(/^holdfast/, "printf '%s\\n'");
    const words = execFileSync('/bin/sh', ['-c', line], { encoding: 'utf8' }).trimEnd().split('\n').slice(1);
    assert.ok([`-DisplayName\n${name}`, `-DisplayName:${name}`].includes(words.join('\n')), line);
  }
  const given = { Identity: 'a@b.test', Password: 'secret', Force: true, EmailAddresses: ['x@b.test', 'y@b.test'] };
  assert.equal(
    commandLine('Set-Mailbox', given),
    'holdfast Set-Mailbox -Identity a@b.test -Password … -Force -EmailAddresses x@b.test,y@b.test',
  );
  assert.equal(commandLine('Set-Archive', { SecretAccessKey: 'hush' }), 'holdfast Set-Archive -SecretAccessKey …');
});

test('console: a takeover: told as it goes', async () => {
  const cluster = new FakeCluster();
  const before = await overviewOf(cluster);
  cluster.silentHosts.add('mbx01-node1');
  const during = await overviewOf(cluster);
  assert.deepEqual(
    eventsBetween(before, during).map(({ text }) => text),
    ['mbx01-node1 stopped responding.', 'First Storage Group has no active copy.'],
  );
  cluster.group = { ...cluster.group, active: 'mbx01-node2', inSync: ['mbx01-node2'] };
  cluster.changeView('mbx01-node2', { state: 'active' });
  assert.deepEqual(
    eventsBetween(during, await overviewOf(cluster)).map(({ level, text }) => `${level}: ${text}`),
    [
      'good: First Storage Group is now active on mbx01-node2.',
      'weak: The copy of First Storage Group on mbx01-node1 is out of sync.',
    ],
  );
});

test('console: copies and numbers: in words', async () => {
  const { groups } = await overviewOf(new FakeCluster());
  const copy = groups[0]?.copies[1];
  assert.ok(copy !== undefined);
  assert.equal(describeCopy(copy), 'Passive, up to date');
  const seeding = { ...copy, status: 'Seeding', seedPercent: 45, seedSecondsLeft: 150 } as const;
  assert.equal(describeCopy(seeding), 'Seeding: 45 %, 3 min left');
  assert.deepEqual([size(82_299_547_648), size(0), duration(59), duration(7_000)], ['82 GB', '0 bytes', '59 s', '2 h']);
  assert.deepEqual(['2.01:00:00', '00:00:00', '2GB'].map(timeSpan), ['2 days 1 hour', '0', undefined]);
});

test('console: a copy that was repaired works its log off: a bar, and the time left once it is known', async () => {
  const cluster = new FakeCluster();
  cluster.changeView('mbx01-node2', { copyQueueLength: 100, replayQueueLength: 300 });
  const [active, copy] = (await overviewOf(cluster)).groups[0]?.copies ?? [];
  assert.ok(active !== undefined && copy !== undefined);
  assert.deepEqual([workOf(active), workOf(copy)], [[], [{ text: '400 log files to replay', share: 0 }]]);
  const backlogs = [{ kind: 'index', left: 5_000, percent: 75, secondsLeft: 100 }] as const;
  assert.deepEqual(workOf({ ...copy, backlogs, defragmentation: '40 % of 90.0 MiB, 9.0 MiB/s, 6 s left' }), [
    { text: '5000 messages to index, 2 min left', share: 0.75 },
    { text: 'Defragmenting: 40 % of 90.0 MiB, 9.0 MiB/s, 6 s left', share: 0.4 },
  ]);
});

test('events: a list of fifty thousand mailboxes, in small pieces: it is read whole', () => {
  const data = 'x'.repeat(50_000 * 500);
  const pieces = `event: answer\ndata: ${data}\n\n`.match(/[\s\S]{1,1400}/g) ?? [];
  const reader = new EventReader();
  const events = pieces.flatMap((piece) => reader.read(piece));
  assert.ok(events.length === 1 && events[0]?.data === data);
});
