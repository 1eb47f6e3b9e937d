/** A host that was down when the alert settings changed catches up, and no secret gets into the audit log. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { hostFiles } from '../../../src/platform/config/cluster-files.ts';
import { HUB, NODES } from '../../support/demo.ts';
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
    const noted = (host: string) => readFile(hostFiles.alertSettings(demo.hostFolder(host)), 'utf8');
    await waitFor(
      'the restarted node has the settings',
      async () => (await noted(NODES[0])) === (await noted(HUB)) || undefined,
    );
    const rows = await demo.cmdlet('Test-Alert', { Server: HUB });
    assert.match(String(rows[0]?.['Error']), /^(?!.*hush).*the webhook at http:\/\/127\.0\.0\.1:1 failed/);
    assert.match(String(rows[1]?.['Error']), new RegExp(`ended with 3: refused Holdfast ${HUB}: test alert`));
    await demo.cmdlet('Set-AlertSettings', { Command: 'none', Webhook: 'none' });
  };
  return { afterFailover, afterRestart };
};
