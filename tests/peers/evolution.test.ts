/** Debian's evolution-data-server takes part in meetings, over CalDAV with the product in this process. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { silentLogger as logger } from '../../src/base/logger.ts';
import { AddressList } from '../../src/dav/directory/address-list.ts';
import { addDavRoutes } from '../../src/web/server/dav/dav-routes.ts';
import { openApp } from '../../src/web/server/http.ts';
import { ANNA, BO, CY, meetingText, ROOM, startMeetings } from '../life-cycle/start-meetings.ts';

const DRIVER = fileURLToPath(new URL('../support/dav/evolution.py', import.meta.url));
const isMissing = !existsSync('/usr/libexec/evolution-calendar-factory') && process.env['CI'] !== 'true';
const skip = isMissing && 'evolution-data-server, gir1.2-ecal-2.0, python3-gi and dbus-daemon are not installed';
const OTHER = { kind: 'calendar', name: 'other' } as const;
const SERIES = ['DTSTART;TZID=Eastern Standard Time:20270104T100000', 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY;COUNT=4'];

/** Returns a function that performs one action as Cy, and waits until its mail has been applied. */
async function startEvolution(t: TestContext, { world, userAt, settle }: Awaited<ReturnType<typeof startMeetings>>) {
  const [user, { clock, cluster, site }] = [userAt(CY), world];
  const { app } = openApp({ logger });
  addDavRoutes(app, {
    dav: world.dav,
    addressList: new AddressList({ finders: cluster.finders, clock, customers: cluster.customers, ...site }),
    counts: { answered: 0, refused: 0, failed: 0 },
    isEnabled: () => true,
    authenticate: async () => ({ outcome: 'ok', ...user, watch: () => () => undefined }),
    clock,
    logger,
  });
  const { port } = new URL(await app.listen({ host: '127.0.0.1', port: 0 }));
  const HOME = mkdtempSync(join(tmpdir(), 'holdfast-evolution-'));
  const offline = { GIO_USE_NETWORK_MONITOR: 'base', GIO_USE_PROXY_RESOLVER: 'dummy', GSETTINGS_BACKEND: 'memory' };
  const line = ['/usr/bin/python3', DRIVER, port, `/dav/calendars/${user.guid}/`, CY];
  const child = spawn('dbus-run-session', line, { env: { PATH: '/usr/bin:/bin', HOME, ...offline } });
  const [exited, errors] = [once(child, 'exit'), [] as string[]];
  child.stderr.on('data', (text) => errors.push(String(text)));
  t.after(async () => {
    child.stdin.end();
    await exited;
    for (const stream of [child.stdout, child.stderr]) stream.destroy();
    await app.close();
    rmSync(HOME, { recursive: true, force: true, maxRetries: 10 });
  });
  const output = createInterface(child.stdout)[Symbol.asyncIterator]();
  return async (action: string): Promise<void> => {
    child.stdin.write(`${action}\n`);
    const done = await Promise.race([output.next(), exited.then(() => undefined)]);
    assert.equal(done?.value, action, errors.join(''));
    await settle();
  };
}

test('evolution-data-server: accepts a series, leaves it from a date, and moves meetings', { skip }, async (t) => {
  const story = await startMeetings(t);
  const { put, call, targetOf, objectsOf, answersOf, subjectsOf } = story;
  await call('createCollection', { ...targetOf(CY, CY, OTHER), properties: {} });
  await put(ANNA, meetingText('theirs', ANNA, [CY], ...SERIES));
  await put(CY, meetingText('own', CY, [BO, ROOM], ...SERIES));
  const perform = await startEvolution(t, story);

  await perform('accept theirs');
  assert.deepEqual(await answersOf(ANNA, 'theirs'), ['cy ACCEPTED']);
  await perform('leave theirs 20270118T100000');
  const left = await answersOf(ANNA, 'theirs');
  // Version 3.46 keeps the named occurrence of a series with COUNT.
  assert.match(left.join(), /^cy ACCEPTED(,cy DECLINED){1,2}$/);

  const mail = [subjectsOf(ANNA), subjectsOf(BO)];
  await perform('move theirs');
  await perform('move own silently');
  assert.deepEqual([(await objectsOf(CY)).length, (await objectsOf(CY, OTHER)).length], [0, 2]);
  assert.deepEqual([subjectsOf(ANNA), subjectsOf(BO), await answersOf(ANNA, 'theirs')], [...mail, left]);
  assert.deepEqual(await answersOf(ROOM, 'own'), ['bo NEEDS-ACTION, room ACCEPTED']);
});
