import assert from 'node:assert/strict';
import { test } from 'node:test';
import { registry } from '../../admin/registry.ts';
import { openApiDocument } from './open-api.ts';

test('OpenAPI: one path for each command, with its schema', () => {
  const { paths } = openApiDocument(registry.commands) as { paths: Record<string, { post: { operationId: string } }> };
  assert.deepEqual(
    Object.values(paths).map((path) => path.post.operationId),
    registry.commands.map((command) => command.name),
  );
  assert.ok(JSON.stringify(paths).includes('"SuspendComment"'));
});
