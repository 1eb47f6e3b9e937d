/**
 * `heartbeat.key`, which every host has. While it is being replaced, a second file holds the keys that are accepted
 * beside it. Clusters that were formed before there were heartbeats have neither.
 */
import { existsSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { replaceFileOnPool, syncPathOnPool } from '../disk/synced-files.ts';
import { hostFiles } from './cluster-files.ts';
import { type KeyRing, keysIn, readKeyRing, saveKeyRing } from './secrets-key.ts';

/** Problem('KeyUnreadable'), or a system error */
export function readHeartbeatRing(dataFolder: string): KeyRing {
  const path = hostFiles.heartbeatKey(dataFolder);
  const current = existsSync(path) ? readFileSync(path, 'hex') : null;
  const { others = [] } = readKeyRing(hostFiles.otherHeartbeatKeys(dataFolder)) ?? {};
  return { current, others: others.filter((key) => key !== current) };
}

/** The second file gets all keys first, so that an interruption loses none. */
export async function saveHeartbeatRing(dataFolder: string, ring: KeyRing): Promise<void> {
  const path = hostFiles.otherHeartbeatKeys(dataFolder);
  if (ring.others.length > 0) await saveKeyRing(path, { current: null, others: keysIn(ring) });
  if (ring.current !== null)
    await replaceFileOnPool(hostFiles.heartbeatKey(dataFolder), Buffer.from(ring.current, 'hex'));
  if (ring.others.length > 0) return;
  await rm(path, { force: true });
  await syncPathOnPool(dataFolder);
}
