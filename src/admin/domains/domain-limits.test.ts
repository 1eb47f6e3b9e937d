import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settle } from '../../base/testing/manual-clock.ts';
import { domainUseMethod } from '../../copy-api/recipients/domain-methods.ts';
import { newMessage } from '../../store/testing/store-world.ts';
import { adminLimits } from '../limits.ts';
import { type FakeCluster, GROUP } from '../testing/fake-cluster.ts';
import { hostingWorld } from '../testing/hosting-world.ts';

const FULL = { code: 'DomainFull' };

function story() {
  const world = hostingWorld();
  const { hoster } = world;
  return {
    ...world,
    limit: (limits: object) => hoster('Set-AcceptedDomain', { Identity: 'own.test', ...limits }),
    make: (Identity: string, more = {}) => hoster('New-Mailbox', { Identity, StorageGroup: GROUP, ...more }),
    setQuota: (Identity: string, quota: string) => hoster('Set-Mailbox', { Identity, ProhibitSendReceiveQuota: quota }),
    quotaOf: async (Identity: string) => (await hoster('Get-Mailbox', { Identity }))[0]?.['ProhibitSendReceiveQuota'],
    shown: async () => (await hoster('Get-AcceptedDomain', { Identity: 'own.test' }))[0],
  };
}

test('limits of a domain: full over two storage groups: no mailbox is made, listed, restored or renamed into it', async () => {
  const { hoster, limit, make, shown } = story();
  await make('gone@own.test');
  await hoster('Remove-Mailbox', { Identity: 'gone@own.test' });
  await limit({ MaxMailboxes: '2' });
  await make('a@own.test', { StorageGroup: 'Second' });
  await assert.rejects(hoster('New-Mailbox', { FromCsv: 'Email\nb@own.test\nc@own.test', StorageGroup: GROUP }), FULL);
  assert.partialDeepStrictEqual(await shown(), { MailboxCount: 1, MaxMailboxes: '2', MaxSpace: 'unlimited' });
  await make('b@own.test');
  await assert.rejects(make('c@own.test'), /own.test may have 2 mailboxes, and has 2/);
  await assert.rejects(make('c@own.test', { Shared: true }), FULL);
  await assert.rejects(make('b@own.test'), { code: 'MailboxExists' });
  await assert.rejects(hoster('Connect-Mailbox', { Identity: 'gone@own.test' }), FULL);
  await make('x@rival.test');
  await assert.rejects(hoster('Set-Mailbox', { Identity: 'x@rival.test', PrimarySmtpAddress: 'x@own.test' }), FULL);
  await hoster('Set-Mailbox', { Identity: 'b@own.test', PrimarySmtpAddress: 'bo@own.test' });
  await hoster('New-DistributionGroup', { Identity: 'all@own.test', StorageGroup: GROUP });
  await limit({ MaxMailboxes: 'unlimited' });
  await make('c@own.test');
  assert.equal((await shown())?.['MailboxCount'], null);
});

test('limits of a domain: many commands at once for its last place: one gets it', async () => {
  const { limit, make } = story();
  await limit({ MaxMailboxes: '1' });
  const results = await Promise.allSettled(['a', 'b', 'c', 'd'].map((name) => make(`${name}@own.test`)));
  assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 1);
});

test('limits of a domain: space: every mailbox has a quota of its own, and their sum does not grow beyond it', async () => {
  const { hoster, limit, make, setQuota, quotaOf, shown } = story();
  await hoster('Set-MailboxDatabase', { Identity: 'Second', ProhibitSendReceiveQuota: '3GB' });
  await make('a@own.test');
  await make('b@own.test', { StorageGroup: 'Second' });
  await assert.rejects(limit({ MaxSpace: '6GB' }), /Give -DefaultMailboxQuota too/);
  await limit({ MaxSpace: '6GB', DefaultMailboxQuota: '1GB' });
  await hoster('Set-MailboxDatabase', { Identity: 'Second', ProhibitSendReceiveQuota: '50GB' });
  await make('c@own.test');
  assert.deepEqual(await Promise.all(['a', 'b', 'c'].map(quotaOf)), ['1GB', '3GB', '1GB']);
  await assert.rejects(setQuota('a', '3GB'), /has 1024MB of its space left, and this needs 2048MB/);
  await assert.rejects(setQuota('a', 'unlimited'), /Give the mailbox a quota/);
  await setQuota('a', '1536MB');
  await assert.rejects(make('d@own.test'), FULL);
  const list = (quota: string) =>
    hoster('New-Mailbox', { FromCsv: `Email,Quota\nd@own.test,${quota}`, StorageGroup: GROUP });
  await assert.rejects(list('unlimited'), FULL);
  await list('512 MB');
  assert.partialDeepStrictEqual(await shown(), { MailboxCount: 4, AssignedSpace: '6GB', TotalItemSize: '0B' });
  await setQuota('b', 'default');
  assert.equal(await quotaOf('b'), '1GB');
});

test('limits of a domain: lowered below what it has: a warning, and it can shrink and not grow', async () => {
  const { cluster, limit, make, setQuota } = story();
  await limit({ DefaultMailboxQuota: '5GB' });
  await make('a@own.test');
  await limit({ MaxSpace: '1GB' });
  assert.match(cluster.progress.join(), /Warning: own.test exceeds its limits/);
  await setQuota('a', '4GB');
  await assert.rejects(setQuota('a', '5GB'), FULL);
});

test('limits of a domain: a list of forty: its use is measured once, not for each row', async () => {
  const { cluster, hoster, limit } = story();
  await limit({ MaxSpace: '100GB', DefaultMailboxQuota: '1GB' });
  const asked = countQuestions(cluster, domainUseMethod.name);
  const rows = Array.from({ length: 40 }, (_, index) => `p${index}@own.test,2GB`);
  await hoster('New-Mailbox', { FromCsv: ['Email,Quota', ...rows].join('\n'), StorageGroup: GROUP });
  assert.equal(asked.all, 2);
});

test('limits of a domain: 300 storage groups: no more are asked at once than the register has room for', async () => {
  const { cluster, limit, shown } = story();
  await limit({ MaxMailboxes: '9' });
  const names = Array.from({ length: 300 }, (_, index) => `G${index}`);
  cluster.others = Object.fromEntries(names.map((name) => [name, cluster.group]));
  cluster.server = { ...cluster.server, storageGroups: [GROUP, ...names] };
  const asked = countQuestions(cluster, domainUseMethod.name);
  assert.equal((await shown())?.['MailboxCount'], 0);
  assert.deepEqual([asked.all, asked.mostAtOnce], [301, adminLimits.groupsAtOnce]);
});

function countQuestions(cluster: FakeCluster, name: string) {
  const counts = { all: 0, open: 0, mostAtOnce: 0 };
  const answer = cluster.answerCopy.bind(cluster);
  cluster.answerCopy = async (group, method, body) => {
    if (method !== name) return await answer(group, method, body);
    counts.all++;
    counts.mostAtOnce = Math.max(counts.mostAtOnce, ++counts.open);
    await settle();
    counts.open--;
    return await answer(group, method, body);
  };
  return counts;
}

test('limits of a domain: a quota lowered below the mail, then a removal or a rename: the mail still counts', async () => {
  const { first, hoster, customer, limit, make, setQuota, shown } = story();
  await limit({ MaxSpace: '300KB', DefaultMailboxQuota: '200KB' });
  await make('a@own.test');
  const inbox = first.folderByName(first.mailboxByAddress('a@own.test')?.id ?? 0, 'INBOX');
  await first.append(inbox?.id ?? 0, [newMessage('x'.repeat(75 * 1024))]);
  await setQuota('a', '1KB');
  await assert.rejects(make('b@own.test'), FULL);
  await customer('Remove-Mailbox', { Identity: 'a' });
  await make('b@own.test');
  await assert.rejects(customer('Connect-Mailbox', { Identity: 'a@own.test' }), FULL);
  await hoster('Connect-Mailbox', { Identity: 'a@own.test', User: 'a@rival.test' });
  await assert.rejects(hoster('Set-Mailbox', { Identity: 'a', PrimarySmtpAddress: 'a@own.test' }), FULL);
  assert.equal((await shown())?.['AssignedSpace'], '200KB');
});
