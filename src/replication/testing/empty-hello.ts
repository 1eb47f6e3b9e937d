/** The hello of a copy with an empty log, for tests in which its content does not matter. */
import { formatRange } from '../../cluster/register/format-level.ts';
import type { ReplicationHello } from '../protocol.ts';

export function emptyHello(epoch: number): ReplicationHello {
  const log = { logSignature: '', ends: [], seededLsn: 0 };
  return { service: 'replication', storageGroup: 'g', incarnation: 1, epoch, ...log, formats: formatRange };
}
