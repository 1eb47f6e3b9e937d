import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { fieldError } from './field-error.ts';
import { writtenNumber } from './written-values.ts';

const schema = z.strictObject({
  name: z.string(),
  port: writtenNumber(z.int().max(10)).optional(),
  hosts: z.array(z.strictObject({ address: z.string() })).optional(),
  mode: z.enum(['sync', 'async']).optional(),
  folder: z.string().startsWith('/').max(9).optional(),
  domains: z.array(z.string().min(1)).min(1).max(2).optional(),
  witness: z.union([z.strictObject({ host: z.string() }), z.strictObject({ share: z.string() })]).optional(),
});

test('fields of a file: what is wrong: said in our words, with the place', () => {
  const wrong: readonly [value: unknown, fault: string | RegExp][] = [
    [{}, 'name: it is missing'],
    [[], 'the whole file: a group of fields is expected'],
    ['name', 'the whole file: a group of fields is expected'],
    [{ name: 1 }, 'name: a text is expected'],
    [{ name: 'a', port: 'high' }, 'port: a number is expected'],
    [{ name: 'a', port: 1.5 }, 'port: a whole number is expected'],
    [{ name: 'a', hosts: 'b' }, 'hosts: a list such as [one, another] is expected'],
    [{ name: 'a', hosts: [{ address: 'b' }, {}] }, 'hosts.1.address: it is missing'],
    [{ name: 'a', speed: 3 }, 'the whole file: unknown field speed'],
    [{ name: 'a', mode: 'fast' }, 'mode: write sync or async'],
    [{ name: 'a', folder: 'mail' }, 'folder: it must begin with /'],
    [{ name: 'a', folder: '/mnt/mailbox' }, 'folder: at most 9 characters'],
    [{ name: 'a', port: 11 }, 'port: at most 10'],
    [{ name: 'a', domains: [] }, 'domains: it is empty'],
    [{ name: 'a', domains: [''] }, 'domains.0: it is empty'],
    [{ name: 'a', domains: ['a', 'b', 'c'] }, 'domains: at most 2 entries'],
    [{ name: 'a', witness: {} }, 'witness: it matches none of the allowed forms'],
  ];
  for (const [value, fault] of wrong) {
    const { error } = schema.safeParse(value);
    assert.ok(error);
    assert.equal(fieldError(error), fault);
  }
});
