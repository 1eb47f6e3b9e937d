/** The webmail recognises the hub's DMARC result by its position, so the two must agree. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import PostalMime from 'postal-mime';
import { printResults } from '../../src/mail/transit/authentication-results.ts';
import { printTraceHeader, traceFields } from '../../src/mail/transit/trace-header.ts';
import { hasFailedDmarc } from '../../src/web/webmail/message/sender-checks.ts';

async function warns(findings: readonly string[] | undefined, claimed: string): Promise<boolean> {
  const message = Buffer.from(`Authentication-Results: example.test; ${claimed}\r\n\r\n`);
  const results = findings && printResults('example.test', findings);
  const head = printTraceHeader(
    traceFields({ sender: '', recipient: 'jo@example.test', received: 'by hub', results }),
    message,
  );
  const { headers } = await PostalMime.parse(Buffer.concat([head, message]));
  return hasFailedDmarc(headers.map(({ originalKey, value }) => ({ name: originalKey, value })));
}

test('DMARC warning: the sender claims another result: only that of the hub counts', async () => {
  assert.equal(await warns(['dmarc=fail (p=NONE)', 'spf=pass'], 'dmarc=pass'), true);
  assert.equal(await warns(['dmarc=pass', 'spf=none smtp.mailfrom="; dmarc=fail"@a.test'], 'dmarc=fail'), false);
  assert.equal(await warns(undefined, 'dmarc=fail'), false);
});
