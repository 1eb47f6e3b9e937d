import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { unitObstacle } from './systemd-unit.ts';

const IN_UNIT = '0::/system.slice/holdfast.service\n';
const UNIT = '/usr/lib/systemd/system/holdfast.service';
const WANTED = 'systemd/system/multi-user.target.wants/holdfast.service';

function obstacleOn(t: TestContext, groups: string | undefined, links: Readonly<Record<string, string>> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-unit-'));
  t.after(() => rmSync(root, { recursive: true }));
  const place = (path: string): string => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    return join(root, path);
  };
  if (groups !== undefined) writeFileSync(place('proc/self/cgroup'), groups);
  for (const [path, target] of Object.entries(links)) symlinkSync(target, place(path));
  return unitObstacle(root);
}

test('systemd unit: it runs the service: only a link that survives a reboot counts', async (t) => {
  assert.equal(await obstacleOn(t, IN_UNIT), 'disabled');
  assert.equal(await obstacleOn(t, IN_UNIT, { [`run/${WANTED}`]: UNIT }), 'disabled');
  assert.equal(await obstacleOn(t, IN_UNIT, { [`etc/${WANTED}`]: UNIT }), undefined);
  assert.equal(await obstacleOn(t, IN_UNIT, { [`usr/lib/${WANTED}`]: UNIT }), undefined);
  const masked = { [`etc/${WANTED}`]: UNIT, 'etc/systemd/system/holdfast.service': '/dev/null' };
  assert.equal(await obstacleOn(t, IN_UNIT, masked), 'masked');
});

test('systemd unit: a shell, a container, another unit or another system runs the service: no obstacle', async (t) => {
  for (const groups of [
    '0::/user.slice/user-0.slice/session-1.scope\n',
    '0::/user.slice/user-1000.slice/user@1000.service/app.slice/holdfast.service\n',
    '0::/\n',
    '0::/system.slice/holdfast.service/libpod-payload-1f\n',
    '0::/system.slice/my-holdfast.service\n',
    undefined,
  ])
    assert.equal(await obstacleOn(t, groups), undefined, String(groups));
});
