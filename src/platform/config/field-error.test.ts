import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as v from 'valibot';
import { MAX_ETCD_SETTING_LENGTH } from '../../cluster/limits.ts';
import { etcdSchema } from './config.ts';
import { fieldError, readFields } from './field-error.ts';
import { byName, fields, writtenNumber } from './written-values.ts';

const schema = fields({
  name: v.string(),
  port: v.optional(writtenNumber(0, 10)),
  hosts: v.optional(v.array(fields({ address: v.string() }))),
  mode: v.optional(v.picklist(['sync', 'async'])),
  folder: v.optional(v.pipe(v.string(), v.startsWith('/'), v.maxCodePoints(9))),
  domains: v.optional(v.pipe(v.array(v.pipe(v.string(), v.minLength(1))), v.minLength(1), v.maxLength(2))),
  witness: v.optional(v.union([fields({ host: v.string() }), fields({ share: v.string() })])),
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
    [{ name: 'a', speed: 3, constructor: 1 }, 'the whole file: unknown field speed, constructor'],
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
    const { issues } = readFields(schema, value);
    assert.ok(issues);
    assert.equal(fieldError(issues), fault);
  }
});

test('fields of a file: a name that every object has as a property: is kept', () => {
  const ports = { constructor: 1, prototype: 2 };
  assert.deepEqual(readFields(byName(writtenNumber(0, 10)), ports).output, ports);
});

test('fields of a file: the length of a text: counts characters, not UTF-16 code units', () => {
  const isAccepted = (length: number) => v.is(etcdSchema, { endpoints: [], user: '𠮷'.repeat(length) });
  assert.deepEqual([MAX_ETCD_SETTING_LENGTH, MAX_ETCD_SETTING_LENGTH + 1].map(isAccepted), [true, false]);
});
