/** The health check `ClusterVersion`. It appears only if it fails, and an ordinary rolling upgrade does not fail it. */
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { pendingConversions } from '../../cluster/register/upgrade.ts';
import type { CheckResult } from '../check-result.ts';
import type { HostReport } from '../context.ts';
import { describePending } from './conversions.ts';

const HELD = `the upgrade is held, so the protections and features of format level ${HIGHEST_LEVEL} are off. Run Set-ClusterVersion to finish it, or downgrade the hosts`;

/** `server` is the host that checks. */
export function upgradeChecks(
  server: string,
  document: RegisterDocument,
  hosts: readonly HostReport[],
): readonly CheckResult[] {
  const level = formatLevelOf(document);
  const pending = pendingConversions(document);
  const outdated = hosts.filter(({ reachable, highestLevel = 0 }) => reachable && highestLevel < level);
  return [
    ...(document.upgrade?.isHeld === true ? [{ server, error: HELD }] : []),
    ...(pending.length > 0 ? [{ server, error: describePending(pending) }] : []),
    ...outdated.map(({ host }) => ({
      server: host,
      error: `${host} runs a version that does not read format level ${level}, so it handles no mail. Install the new one there`,
    })),
  ].map((result) => ({ ...result, check: 'ClusterVersion' }));
}
