import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BoundedMap } from './bounded-map.ts';

test('bounded map: any changes: hold the newest entries that fit, and report each eviction', async () => {
  const change = fc.tuple(fc.constantFrom('set', 'set', 'set', 'delete', 'clear'), fc.nat(5), fc.nat(12));
  await fc.assert(
    fc.property(fc.array(change, { size: 'medium' }), (changes) => {
      const evicted: unknown[] = [];
      const map = new BoundedMap<number, number>(10, {
        weightOf: (value) => value,
        onEvict: (...entry) => evicted.push(entry),
      });
      let model: [number, number][] = [];
      for (const [kind, key, value] of changes) {
        if (kind === 'set') map.set(key, value);
        else map[kind](key);
        model = model.filter(([other]) => kind !== 'clear' && other !== key);
        if (kind === 'set') model.push([key, value]);
        const dropped = [];
        while (model.reduce((sum, [, weight]) => sum + weight, 0) > 10) dropped.push(model.shift());
        assert.deepEqual([[...map], evicted.splice(0)], [model, dropped]);
      }
    }),
  );
});
