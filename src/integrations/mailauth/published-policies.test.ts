import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../base/logger.ts';
import { realClock } from '../../base/testing/real-clock.ts';
import { AuthenticationWorker } from './authentication-worker.ts';
import { PublishedPolicies } from './published-policies.ts';
import { DnsServer } from './testing/dns-server.ts';

test('published policies: an enforced one binds, and holds on when nobody can read it; asked for once in a while', async () => {
  let nowMs = 0;
  let response: readonly string[] = [JSON.stringify({ id: '1', mode: 'enforce', mx: ['mx.b.test'] })];
  const asked: unknown[] = [];
  const worker = {
    ask: async (job: unknown) => {
      asked.push(job);
      return response;
    },
  };
  const policies = new PublishedPolicies(worker, { monotonicMs: () => nowMs });
  assert.deepEqual(await policies.find('b.test'), { patterns: ['mx.b.test'] });
  response = [];
  assert.deepEqual(await policies.find('b.test'), { patterns: ['mx.b.test'] });
  assert.equal(asked.length, 1);
  nowMs += 3_600_000;
  assert.deepEqual(await policies.find('b.test'), { patterns: ['mx.b.test'] });
  assert.deepEqual(asked[1], {
    kind: 'policy',
    domain: 'b.test',
    known: { id: '1', mode: 'enforce', mx: ['mx.b.test'] },
  });
  response = [JSON.stringify({ id: '2', mode: 'testing', mx: ['mx.b.test'] })];
  nowMs += 3_600_000;
  assert.equal(await policies.find('b.test'), undefined);
});

test('published policies: most domains have none; one whose server would be a machine inside is not fetched', async (t) => {
  const dns = new DnsServer();
  const worker = new AuthenticationWorker({ dnsServers: [await dns.start()] }, silentLogger);
  t.after(async () => {
    await worker.close();
    dns.stop();
  });
  const policies = new PublishedPolicies(worker, realClock);
  assert.equal(await policies.find('none.test'), undefined);
  dns.texts.set('_mta-sts.inside.test', 'v=STSv1; id=1;');
  dns.addresses.set('mta-sts.inside.test', '127.0.0.1');
  assert.equal(await policies.find('inside.test'), undefined);
  assert.ok(dns.asked.includes('mta-sts.inside.test'));
});
