import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { DEFAULT_DATA_FOLDER, dataOption, SERVICE_DATA_FOLDER } from './default-data-folder.ts';

test('data option: a printed command: names its folder unless it would find that folder anyway', () => {
  assert.equal(dataOption(resolve(DEFAULT_DATA_FOLDER)), '');
  assert.equal(dataOption(SERVICE_DATA_FOLDER, SERVICE_DATA_FOLDER), '');
  assert.equal(dataOption(SERVICE_DATA_FOLDER), ' --data /var/lib/holdfast');
  assert.equal(dataOption('/srv/my mail', SERVICE_DATA_FOLDER), " --data '/srv/my mail'");
});
