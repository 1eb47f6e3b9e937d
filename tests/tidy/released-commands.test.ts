/**
 * What was released goes on working: every command, parameter, choice and
 * property of a released version is still there.
 */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { registry } from '../../src/admin/registry.ts';
import { openApiDocument } from '../../src/web/server/open-api.ts';

interface Released {
  readonly parameters: Readonly<Record<string, { type: string; enum?: readonly string[] }>>;
  readonly required: readonly string[];
  /** By name: its type or types; in later lists as a schema. */
  readonly properties: Readonly<Record<string, Types | { readonly type: Types }>>;
}

type Types = string | readonly string[];

interface Schema {
  readonly type?: unknown;
  readonly enum?: readonly string[];
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Operation {
  readonly requestBody: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
  readonly responses: Readonly<
    Record<string, { readonly content: Readonly<Record<string, { readonly schema: Schema }>> }>
  >;
}

const { paths } = openApiDocument(registry.commands) as { paths: Record<string, { post: Operation }> };
const JSON_TYPE = 'application/json';

for (const file of globSync('tests/released/*/commands.json')) {
  test(`released commands: ${file}: nothing is missing, and nothing more is demanded`, () => {
    const commands = JSON.parse(readFileSync(file, 'utf8')) as Record<string, Released>;
    for (const [name, released] of Object.entries(commands)) {
      const operation = paths[`/api/v1/commands/${name}`]?.post;
      assert.ok(operation !== undefined, name);
      const request = operation.requestBody.content[JSON_TYPE]?.schema;
      for (const [parameter, { type, enum: choices = [] }] of Object.entries(released.parameters)) {
        const schema = request?.properties?.[parameter];
        assert.equal(schema?.type, type, `${name} -${parameter}`);
        const missing = schema?.enum === undefined ? [] : choices.filter((choice) => !schema.enum?.includes(choice));
        assert.deepEqual(missing, [], `${name} -${parameter}`);
      }
      assert.deepEqual(
        (request?.required ?? []).filter((each) => !released.required.includes(each)),
        [],
        name,
      );
      const rows = operation.responses['200']?.content[JSON_TYPE]?.schema.properties?.['rows'];
      for (const [property, listed] of Object.entries(released.properties)) {
        const type = typeof listed === 'object' && 'type' in listed ? listed.type : listed;
        assert.deepEqual(rows?.items?.properties?.[property]?.type, type, `${name}: ${property}`);
      }
    }
  });
}
