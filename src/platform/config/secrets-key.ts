/**
 * `secrets.key`: the keys that seal the register's secrets and the logs that a witness keeps. Only hosts that handle
 * mail have the file, so a pure witness's disk opens neither.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import * as v from 'valibot';
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import { isMissing, messageOf, Problem } from '../../base/problem.ts';
import { replaceFile } from '../disk/synced-files.ts';
import { hostFiles } from './cluster-files.ts';

const KEY_BYTES = 32;
const MAX_OTHER_KEYS = 4;

const hexKey = v.pipe(v.string(), v.hexadecimal(), v.length(2 * KEY_BYTES));

/** `current` seals. `others` only open: earlier keys, and a new one that has not reached every host yet. */
export const keyRingSchema = v.object({
  current: v.nullable(hexKey),
  others: v.pipe(v.array(hexKey), v.maxLength(MAX_OTHER_KEYS), v.readonly()),
});

export type KeyRing = v.InferOutput<typeof keyRingSchema>;

export function holdsSecretsKey({ roles }: { readonly roles: readonly string[] }): boolean {
  return roles.some((role) => role === 'mailbox' || role === 'hub' || role === 'access');
}

/** In hex. */
export function newKey(): string {
  return randomBytes(KEY_BYTES).toString('hex');
}

/**
 * The key that seals, then the keys that only open. Empty if this host has no key to seal with yet.
 * Problem('KeyUnreadable')
 */
export function readSecretsKeys(dataFolder: string): readonly Buffer[] {
  const ring = readKeyRing(hostFiles.secretsKey(dataFolder));
  if (ring === undefined || ring.current === null) return [];
  return [ring.current, ...ring.others].map((key) => Buffer.from(key, 'hex'));
}

/** Undefined if there is no such file. Problem('KeyUnreadable') */
export function readKeyRing(path: string): KeyRing | undefined {
  try {
    const ring = v.safeParse(keyRingSchema, decodeCheckedJson(readFileSync(path)));
    if (!ring.success) throw new Error('the file is damaged');
    return ring.output;
  } catch (cause) {
    if (isMissing(cause)) return undefined;
    const next = 'Copy that file from another node of the cluster';
    throw new Problem('KeyUnreadable', `Cannot read the keys in ${path}: ${messageOf(cause)}. ${next}.`, { cause });
  }
}

export function writeKeyRing(path: string, { current, others }: KeyRing): void {
  replaceFile(path, encodeCheckedJson({ format: 1, current, others }));
}
