import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { piecesOf } from '../../base/pieces.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { RspamdFilter } from '../reception/rspamd-filter.ts';

const MESSAGE = {
  bytes: Buffer.from('Subject: x\r\n\r\n'),
  rest: undefined,
  sender: 'bo@outside.test',
  clientAddress: '192.0.2.1',
  clientName: 'mx.outside.test',
  isExempt: false,
};

test("filter: a hub's own is down: that of another hub stands in, and is asked first until the own is back", async () => {
  const running = new Set(['own', 'b', 'c']);
  const asked: string[] = [];
  const scanAt = async (name: string) => {
    asked.push(name);
    if (!running.has(name)) throw new Error('refused');
    return { status: 200, headers: {}, text: '{"action":"no action"}' };
  };
  const filter = new RspamdFilter({
    settings: () => ({ spamFilter: 'http://filter.test', defersUnfiltered: true }),
    hostName: () => 'hub.example.test',
    post: () => scanAt('own'),
    others: { hubs: () => ['a', 'b', 'c'], scanAt },
    clientNames: async () => ({ kind: 'none' }),
    clock: new ManualClock(),
    logger: silentLogger,
  });
  const judge = async (): Promise<string> => {
    asked.length = 0;
    return `${(await filter.judge(MESSAGE, ['anna@example.test'], { id: '1' })).kind}: ${asked.join(' ')}`;
  };
  assert.equal(await judge(), 'judged: own');
  running.delete('own');
  assert.equal(await judge(), 'judged: own a b');
  running.delete('b');
  await filter.probe();
  assert.equal(filter.report()?.fault, "http://filter.test: refused. The filter of c scans this hub's mail meanwhile");
  assert.equal(await judge(), 'judged: c');
  await assert.rejects(filter.scanForOther({}, piecesOf(MESSAGE.bytes)), /fails too/);
  assert.deepEqual(asked, ['c'], 'a scan is not passed on');
  running.delete('c');
  assert.match(await judge(), /^stopped: c a own/);
  await filter.probe();
  assert.equal(filter.report()?.fault, 'http://filter.test: refused');
  running.add('own');
  assert.equal(await judge(), 'judged: c a own');
  await filter.probe();
  assert.deepEqual([await judge(), filter.report()?.fault], ['judged: own', null]);
});
