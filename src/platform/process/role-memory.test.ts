import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { mallocEnvironmentFor, nodeOptionsFor, roleMemory } from './role-memory.ts';

test('memory of a service: started by bin/holdfast: as where the demo starts it', () => {
  const launcher = readFileSync(new URL('../../../bin/holdfast', import.meta.url), 'utf8');
  const variables = Object.entries(mallocEnvironmentFor(roleMemory.service)).map(([name, value]) => `${name}=${value}`);
  assert.equal(/^ +options='(.*)'$/m.exec(launcher)?.[1], nodeOptionsFor(roleMemory.service).join(' '));
  assert.equal(/^ +export (MALLOC.*)$/m.exec(launcher)?.[1], variables.join(' '));
});
