import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clockObstacle } from './preflight-checks.ts';
import { gatherAnswers } from './setup-answers.ts';

const machine = { address: '192.0.2.11', 'private-address': 'none', host: 'node1' };

test('setup: a domain with capitals, a final dot, blanks or in Unicode gives the same answers', async () => {
  for (const domain of ['bücher.test', ' BÜCHER.Test. ', 'xn--bcher-kva.test']) {
    const answers = await gatherAnswers({ ...machine, domain, admin: `anna@${domain.trim()}` }, undefined);
    assert.partialDeepStrictEqual(answers, {
      domain: 'bücher.test',
      name: 'mail.xn--bcher-kva.test',
      admin: 'anna@bücher.test',
    });
  }
});

test('setup: without a terminal, a flag that is missing or wrong is named', async () => {
  const wrong = {
    domain: 'http://example.org',
    admin: 'anna@other.org',
    host: 'mail',
    'floating-address': '192.0.2',
    port: '-1',
    'alert-mail': 'anna@Example.org',
  };
  const right = { ...machine, domain: 'example.org', admin: 'anna' };
  for (const [flag, value] of Object.entries(wrong))
    await assert.rejects(gatherAnswers({ ...right, [flag]: value }, undefined), new RegExp(`--${flag} must be`));
  await assert.rejects(gatherAnswers(machine, undefined), /--domain is missing/);
  assert.equal((await gatherAnswers(right, undefined)).alertMail, undefined);
});

test('setup: at a terminal it asks for what is missing, offers defaults, and asks again after a slip', async () => {
  const typed = ['example org', 'example.org', '', 'anna', '192.0.2.20', 'anna', 'anna@far.test'];
  const questions: string[] = [];
  const answers = await gatherAnswers(
    machine,
    async (question) => typed[questions.push(question) - 1] ?? assert.fail(question),
  );
  assert.partialDeepStrictEqual(answers, {
    name: 'mail.example.org',
    admin: 'anna@example.org',
    floatingAddress: '192.0.2.20',
    alertMail: 'anna@far.test',
  });
  assert.deepEqual(questions.slice(1, 3), [
    'Type a domain such as example.org: ',
    'Public name of the mail server [mail.example.org]: ',
  ]);
});

test('setup: a clock that is before the day of the build is an obstacle', () => {
  const builtMs = Date.UTC(2026, 11, 1);
  assert.equal(clockObstacle(builtMs - 3_600_000, builtMs), undefined);
  assert.match(clockObstacle(0, builtMs) ?? '', /the clock shows 1970-01-01, but this program was built on 2026-12-01/);
});
