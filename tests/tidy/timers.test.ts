/** Periodic work runs on the ticks of base/async/ticks.ts, so that it shares the wake-ups of an idle process. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isTestFile, readSources } from '../../scripts/source-tree.ts';

/** A private method that passes itself to `after` or `setTimeout`, before the method's closing brace. */
const REARMS_ITSELF =
  /^ {2}(?:async )?(#\w+)\(.*\{\n(?: {4}.*\n|\n)*? {4}.*(?:\.after|setTimeout)\((?:.*\n {6})*?.*this\.\1\(/m;

const EXEMPT: Readonly<Record<string, string>> = {
  'src/access/front/client-connection.ts': 'a timeout of one client',
  'src/access/imap/inactivity-timer.ts': 'a timeout of one client',
  'src/access/imap/upload-space.ts': 'it runs only during uploads',
  'src/copy-api/client/copy-peer.ts': 'it computes its tick from the latest response',
  'src/copy-api/client/mailbox-list.ts': 'it polls only a copy that sends no changes',
  'src/directory/login/attempt-queue.ts': 'polls only while a login waits',
  'src/integrations/ldap/organisation-directory.ts': 'it runs every 10 s',
  'src/mailbox/account/download.ts': 'it runs only during a download',
  'src/platform/archive/progress-limit.ts': 'a timeout of one transfer',
  'src/platform/network/channels/tls-network.ts': 'it runs only during a rolling upgrade',
  'src/processes/copy/content-index-thread.ts': 'it runs only while the index has work',
  'src/processes/hub/queue-scrub.ts': 'it paces a rare scrub',
  'src/service/supervision/host-front-ends.ts': 'it polls only during the start',
  'src/tools/shell/fast-path-listener.ts': 'it runs only during a command',
  'src/transport/queue/redelivery.ts': 'it runs every 5 s',
  'src/transport/reception/message-reader.ts': 'a timeout of one client',
  'src/web/server/command-responses.ts': 'it runs only during a command',
};

function hasOwnTimer(text: string): boolean {
  return /\bsetInterval\(/.test(text) || REARMS_ITSELF.test(text);
}

test('tidy: timers: periodic work has no timer of its own', () => {
  const isShipped = (path: string) =>
    !isTestFile(path) && !/\/testing\/|^src\/(sim|web\/(parts|console|self-service|webmail))\//.test(path);
  const found = readSources('src').filter(({ path, text }) => isShipped(path) && hasOwnTimer(text));
  const advice = 'Use base/async/ticks.ts. EXEMPT must list exactly the files that do not, each with its reason';
  assert.deepEqual(found.map(({ path }) => path).sort(), Object.keys(EXEMPT).sort(), advice);
});

test('tidy: timers: an interval, and a method that schedules itself: are recognised', () => {
  const method = (body: string): string => `class A {\n  #look(): void {\n${body}\n  }\n}\n`;
  assert.ok(hasOwnTimer('setInterval(look, 100);'));
  assert.ok(hasOwnTimer(method('    clock.after(100, () => this.#look());')));
  assert.ok(hasOwnTimer(method('    work();\n    clock.after(100, () => {\n      this.#look();\n    });')));
  assert.ok(!hasOwnTimer(method('    onNextTick(clock, ticks, () => this.#look());')));
});
