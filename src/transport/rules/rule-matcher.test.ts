import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../../base/clock.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { parseMessage } from '../../mail/message/mime.ts';
import { policySettingName } from '../../mail/policy/policy-part.ts';
import type { Delivery } from '../../mail/transit/delivery.ts';
import { ruleLimits } from '../../mail/transport-rules/limits.ts';
import { type Conditions, transportRules } from '../../mail/transport-rules/rule.ts';
import { MailPolicy } from '../policy/mail-policy.ts';
import { RuleMatcher } from './rule-matcher.ts';

const directory = { guidFor: (): string | undefined => undefined };

/** Mail to anna@a.test under her alias in `domain`, which has one rule. No storage group ever responds. */
function match(
  domain: string,
  conditions: Conditions,
  clock: Clock = new ManualClock(),
  others: readonly string[] = [],
) {
  const hanging = { active: () => ({ rpc: { ask: () => new Promise(() => undefined) } }) } as unknown as CopyFinder;
  const matcher = new RuleMatcher({
    directory: {
      guidFor: () => directory.guidFor(),
      identify: async () => undefined,
      aliasOwner: async () => undefined,
      namesFor: () => [],
      locateAll: async () => [],
    },
    finders: () => [hanging],
    customers: () => ({ 'a.test': 'A', 'alias.test': 'A' }),
    clock,
  });
  const rule = { domain, isEnabled: true, conditions, exceptions: {}, actions: { PrependSubject: '[A]' } };
  const bytes = Buffer.from('Subject: Hello\r\n\r\n');
  return matcher.match({
    delivery: { bytes, sender: '', trace: '' } as Delivery,
    parsed: parseMessage(bytes),
    login: undefined,
    recipients: ['anna', ...others].map((user) => ({
      address: `${user}@a.test`,
      name: `${user}@${domain}`,
      storageGroup: 'First',
    })),
    policy: new MailPolicy([{ name: policySettingName(transportRules.name, domain), value: JSON.stringify([rule]) }]),
  });
}

test("rule matcher: an alias in another domain: that domain's rules apply, unless it is another customer's", async () => {
  assert.equal((await match('alias.test', {}))?.length, 1);
  assert.deepEqual(await match('b.test', {}), []);
});

test('rule matcher: a storage group hangs: only mail that depends on its group is deferred', async () => {
  const [clock, SentToMemberOf] = [new ManualClock(), [`${'1'.repeat(32)} team@a.test`]];
  const results = ['hello', 'other'].map((word) =>
    match('a.test', { SentToMemberOf, SubjectContainsWords: [word] }, clock),
  );
  await clock.advance(ruleLimits.membersWaitMs);
  assert.deepEqual(await Promise.all(results), [undefined, []]);
});

test('rule matcher: the 3,000 members of a group: no turn looks up all of them', async (t) => {
  const [clock, lookups] = [new ManualClock(), t.mock.method(directory, 'guidFor').mock];
  const matched = match(
    'a.test',
    {},
    clock,
    Array.from({ length: 2_999 }, (_, number) => `member${number}`),
  );
  await settle();
  assert.equal(lookups.callCount(), ruleLimits.testsPerTurn);
  await clock.advance(1);
  assert.equal((await matched)?.length, 3_000);
});
