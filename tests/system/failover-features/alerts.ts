/** A host that was down when the alert settings changed catches up, and no secret gets into the audit log. */
import assert from 'node:assert/strict';
import { NODES } from '../../support/demo.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

export const alerts: Feature = async ({ demo }) => {
  const afterFailover = async () => {
    const settings = {
      Command: 'echo "refused $HOLDFAST_SUBJECT" >&2; exit 3 # hush',
      Webhook: 'http://127.0.0.1:1/hush',
    };
    await waitFor('the other node takes changes', () => demo.cmdlet('Set-AlertSettings', settings));
    const entries = await demo.cmdlet('Search-AdminAuditLog', { Cmdlets: ['Set-AlertSettings'] });
    assert.match(JSON.stringify(entries), /^(?!.*hush).*-Webhook/);
  };
  const afterRestart = async () => {
    const rows = await waitFor('the restarted node has the settings', async () => {
      const results = await demo.cmdlet('Test-Alert', { Server: NODES[0] });
      return results.length === 2 ? results : undefined;
    });
    assert.match(String(rows[0]?.['Error']), /^(?!.*hush).*the webhook at http:\/\/127\.0\.0\.1:1 failed/);
    assert.match(String(rows[1]?.['Error']), new RegExp(`ended with 3: refused Holdfast ${NODES[0]}: test alert`));
    await demo.cmdlet('Set-AlertSettings', { Command: 'none', Webhook: 'none' });
  };
  return { afterFailover, afterRestart };
};
