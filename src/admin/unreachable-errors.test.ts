import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../base/problem.ts';
import { execute } from './registry.ts';
import { FakeCluster, GROUP } from './testing/fake-cluster.ts';

test('unanswered: a host dies under a command: the error keeps its code and its name, and says what to do', async () => {
  const cluster = new FakeCluster();
  cluster.onAskHost = ({ to }) => {
    throw new Problem('ChannelClosed', `Cannot ask ${to} for it: the connection is closed`, { temporary: true });
  };
  const request = { command: 'Resume-StorageGroupCopy', parameters: { Identity: GROUP } };
  await assert.rejects(execute(cluster, request, 'Server Administrator'), {
    code: 'ChannelClosed',
    temporary: true,
    message: /^Cannot ask mbx01-node1 .* closed\. Test-ReplicationHealth .* run it again\.$/,
  });
});
