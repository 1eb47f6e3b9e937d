/** The secret key that all hosts of the cluster share. It signs heartbeats, and other keys are derived from it. */
import { hkdfSync } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { Logger } from '../../base/logger.ts';
import { messageOf } from '../../base/problem.ts';
import { HEARTBEAT_KEY_BYTES } from '../../cluster/heartbeat/heartbeat-codec.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';

/** A cluster that was formed before there were heartbeats has no key: connections alone tell then. */
export function readHeartbeatKey(dataFolder: string, logger: Logger): Buffer | undefined {
  const path = hostFiles.heartbeatKey(dataFolder);
  try {
    const key = readFileSync(path);
    if (key.length === HEARTBEAT_KEY_BYTES) return key;
    logger.warn({ path, sizeBytes: key.length }, 'no heartbeats: the key has the wrong length');
  } catch (error) {
    logger.warn({ path, reason: messageOf(error) }, 'no heartbeats: the key cannot be read');
  }
  return undefined;
}

/** `logins`: of what front ends tell each other of them · `return addresses`: of forwarded mail. */
export function readDerivedKey(
  dataFolder: string,
  purpose: 'logins' | 'return addresses',
  logger: Logger,
): Buffer | undefined {
  const key = readHeartbeatKey(dataFolder, logger);
  return key && Buffer.from(hkdfSync('sha256', key, '', `holdfast ${purpose}`, HEARTBEAT_KEY_BYTES));
}
