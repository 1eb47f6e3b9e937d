/** The audit log keeps changes from the shell and over HTTP when a host dies. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODES } from '../../support/demo.ts';
import { runHoldfast } from '../../support/program.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

const USER = 'user3@example.test';

export const audit: Feature = async ({ demo }) => {
  const token = readFileSync(join(demo.folder, 'admin', 'token'), 'utf8').trim();
  const overHttp = await fetch(`http://127.0.0.1:${demo.description.ports.api}/api/v1/commands/Set-Mailbox`, {
    method: 'POST',
    headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ Identity: USER, Password: 'a secret of hers' }),
  });
  assert.equal(overHttp.status, 200);
  const search = { Cmdlets: ['set-mailbox'], ObjectIds: [USER] };

  const afterFailover = async () => {
    await waitFor('the other node takes changes', () =>
      demo.cmdlet('Set-Mailbox', { Identity: USER, DisplayName: 'Meanwhile' }),
    );
    const rows = await demo.cmdlet('Search-AdminAuditLog', search);
    assert.partialDeepStrictEqual(rows[0], { Source: 'Shell', ObjectModified: USER, Result: 'Succeeded' });
    assert.partialDeepStrictEqual(rows.at(-1), {
      Source: 'HTTP',
      Caller: '(token)',
      ClientIp: '127.0.0.1',
      Copies: [NODES[1]],
    });
    assert.doesNotMatch(JSON.stringify(rows), /secret/);
    const { stdout, stderr } = await runHoldfast(['Get-MessageTrackingLog', '--data', demo.folder]);
    assert.match(stdout + stderr, new RegExp(`Not shown: .*${NODES[0]}`));
  };
  const afterRestart = async () => {
    await waitFor('it has the entry', async () => {
      const [newest] = await demo.cmdlet('Search-AdminAuditLog', search);
      return String(newest?.['Copies']).includes(NODES[0]) || undefined;
    });
  };
  return { afterFailover, afterRestart };
};
