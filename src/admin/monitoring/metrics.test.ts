import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { FrontEndTraffic } from '../context.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';
import { emptyQueue, noTraffic } from '../testing/fake-responses.ts';
import { overviewOf } from '../testing/overview-of.ts';
import { metricNames, metricsPage } from './metrics.ts';

const root = new URL('../../../', import.meta.url);
const read = (path: string) => readFileSync(new URL(path, root), 'utf8');

const traffic: FrontEndTraffic = {
  ...noTraffic,
  sessions: 3,
  logins: { right: 7, wrong: 1, unavailable: 0 },
  messages: { accepted: 5, deferred: 0, refused: 2, unanswered: 0 },
  replyTimes: { upTo: [[0.1, 6]], sumSeconds: 0.7 },
  queues: [{ ...emptyQueue, storageGroup: 'First Storage Group', messages: 4, bytes: 4_000 }],
};

async function pageOf(cluster: FakeCluster): Promise<string> {
  return metricsPage(await overviewOf(cluster));
}

test('metrics: the page: each line and each name as Prometheus has it', async () => {
  const cluster = new FakeCluster();
  cluster.conditions['hub1'] = {
    doors: [{ role: 'hub', faults: [], lost: [], traffic, turns: { longestMs: 30, most999Ms: 5 } }],
    jobTurns: { longestMs: 40, most999Ms: 5 },
  };
  const page = await pageOf(cluster);
  const help = /^# HELP holdfast_[a-z_]+ .+\.$/;
  const type = /^# TYPE holdfast_[a-z_]+ (gauge|counter|histogram|untyped)$/;
  const sample = /^holdfast_[a-z_]+(\{([a-z_]+="([^"\\\n]|\\[\\"n])*",?)*\})? -?[\d.e+-]+$/;
  const wrong = page.split('\n').filter((line) => ![help, type, sample, /^$/].some((form) => form.test(line)));
  assert.deepEqual(wrong, []);
  for (const line of [
    'holdfast_messages_total{host="hub1",role="hub",result="refused"} 2',
    'holdfast_queue_messages{host="hub1",role="hub",storage_group="First Storage Group"} 4',
    'holdfast_message_reply_seconds_bucket{host="hub1",le="+Inf"} 7',
    'holdfast_turn_seconds{host="hub1",process="hub",quantile="1"} 0.03',
    'holdfast_turn_seconds{host="hub1",process="jobs",quantile="1"} 0.04',
    'holdfast_vote_writable{vote="witness"} 1',
    'holdfast_storage_group_in_sync_copies{storage_group="First Storage Group"} 2',
  ])
    assert.ok(page.includes(`\n${line}\n`), line);
});

test('metrics: two copies on one host: no two lines are the same', async () => {
  const cluster = new FakeCluster();
  cluster.group = { ...cluster.group, copies: [...cluster.group.copies, 'mbx01-node1:local'] };
  const names = (await pageOf(cluster)).split('\n').map((line) => line.replace(/ [^ ]*$/, ''));
  const samples = names.filter((name) => name.startsWith('holdfast_'));
  assert.equal(new Set(samples).size, samples.length);
});

test('metrics: no quorum: what is still known is told', async () => {
  const cluster = new FakeCluster();
  cluster.hasQuorum = false;
  cluster.acceptorFailures.set('witness', 'a "share"\\\nis gone').set('mbx01-node2', 'no answer');
  const page = await pageOf(cluster);
  assert.match(page, /^holdfast_vote_writable\{vote="witness"\} 0$/m);
  assert.match(page, /^holdfast_check_failed\{server="hub1",check="QuorumGroup"\} 1$/m);
  assert.doesNotMatch(page, /^holdfast_storage_group_served\{/m);
});

test('metrics: dashboard and alert rules: name only what exists, and each rule a page that says what to do', () => {
  const rules = read('docs/monitoring/holdfast-alerts.yaml');
  const dashboard = read('docs/monitoring/holdfast-dashboard.json');
  const named = new Set(`${rules}${dashboard}`.match(/\bholdfast_\w+/g));
  assert.ok(named.size >= 15);
  assert.deepEqual(
    [...named].filter((name) => !metricNames.includes(name)),
    [],
  );
  const { groups } = parse(rules) as { groups: { rules: { alert: string; annotations: { runbook: string } }[] }[] };
  for (const { alert, annotations } of groups.flatMap((group) => group.rules)) {
    assert.match(annotations.runbook, /^docs\/failures\/.+\.md$/, alert);
    assert.ok(existsSync(new URL(annotations.runbook, root)), alert);
  }
  assert.ok((JSON.parse(dashboard) as { panels: unknown[] }).panels.length >= 10);
});
