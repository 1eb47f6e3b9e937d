import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { nodeOptionsFor, roleMemory } from './role-memory.ts';

/** V8 accepts precompiled code if this tag, which covers its flags, is the one that the code was compiled with. */
const program = `import { cachedDataVersionTag as tag } from 'node:v8';
  import { withDefaultFlags } from ${JSON.stringify(import.meta.resolve('./default-flags.ts'))};
  console.log(JSON.stringify({ before: tag(), during: await withDefaultFlags(async () => tag()), after: tag() }));`;

function tagsWith(options: string[]): Record<'before' | 'during' | 'after', number> {
  return JSON.parse(execFileSync(process.execPath, [...options, '-e', program], { encoding: 'utf8' }));
}

test('default flags: every role: loads under the defaults, and only the service gets its flag back', () => {
  const defaults = tagsWith([]).before;
  for (const [role, memory] of Object.entries(roleMemory)) {
    const { before, during, after } = tagsWith(nodeOptionsFor(memory));
    assert.deepEqual({ during, after }, { during: defaults, after: role === 'service' ? before : defaults }, role);
  }
});
