/**
 * Hubs and access hosts without copies announce no format level in the register, so they are queried. One that was not
 * upgraded would sign, forward and authenticate by the rules of the previous level.
 */
import { neededLevel } from '../../base/format-levels.ts';
import { membersOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { AdminContext } from '../context.ts';

/** A sentence with the next step for each host that is not known to read `level`. */
export async function frontEndsBehind(
  context: AdminContext,
  document: RegisterDocument,
  level: number,
): Promise<readonly string[]> {
  if (level < neededLevel.frontEndLevels) return [];
  const members = membersOf(document);
  return (await context.hostReports()).flatMap(({ host, roles, reachable, highestLevel = 0 }) => {
    const isFrontEnd = roles.includes('hub') || roles.includes('access');
    if (!isFrontEnd || members.includes(host) || highestLevel >= level) return [];
    return reachable
      ? `${host} runs a version that does not read it. Install the new one there.`
      : `${host} does not answer, so its version is unknown. Start it, or remove it with Remove-ClusterNode.`;
  });
}
