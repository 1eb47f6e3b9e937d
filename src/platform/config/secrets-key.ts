/**
 * `secrets.key`: the keys that seal the register's secrets and the logs that a witness keeps. Only hosts that handle
 * mail have the file, so a pure witness's disk opens neither.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import * as v from 'valibot';
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import { isMissing, messageOf, Problem } from '../../base/problem.ts';
import { type KeyRing, MAX_OTHER_KEYS } from '../../cluster/credentials/earlier-keys.ts';
import { replaceFile, replaceFileOnPool } from '../disk/synced-files.ts';
import { hostFiles } from './cluster-files.ts';

export type { KeyRing };

const KEY_BYTES = 32;
const KEY_ID_CHARACTERS = 32;

export const hexKey = v.pipe(v.string(), v.hexadecimal(), v.length(2 * KEY_BYTES));

export const keyRingSchema = v.object({
  current: v.nullable(hexKey),
  others: v.pipe(v.array(hexKey), v.maxLength(MAX_OTHER_KEYS + 1), v.readonly()),
});

export function holdsSecretsKey({ roles }: { readonly roles: readonly string[] }): boolean {
  return roles.some((role) => role === 'mailbox' || role === 'hub' || role === 'access');
}

/** In hex. */
export function newKey(): string {
  return randomBytes(KEY_BYTES).toString('hex');
}

/** The name by which the register refers to a key. It reveals nothing about the key. */
export function keyId(key: string): string {
  return createHmac('sha256', Buffer.from(key, 'hex'))
    .update('holdfast key id')
    .digest('hex')
    .slice(0, KEY_ID_CHARACTERS);
}

/** The current key comes first. */
export function keysIn(ring: KeyRing | undefined): readonly string[] {
  return ring === undefined ? [] : [ring.current ?? [], ring.others].flat();
}

export function keyWithId(ring: KeyRing | undefined, id: string): string | undefined {
  return keysIn(ring).find((key) => keyId(key) === id);
}

/**
 * Adds a key that only opens. A full ring keeps the first of its other keys, which is the previous current key, and
 * drops the second.
 */
export function withKey(ring: KeyRing | undefined, key: string): KeyRing {
  const { current = null, others = [] } = ring ?? {};
  if (ring !== undefined && keysIn(ring).includes(key)) return ring;
  return { current, others: [...(others.length < MAX_OTHER_KEYS ? others : others.toSpliced(1, 1)), key] };
}

/**
 * The key that seals, then the keys that only open. Empty if this host has no key to seal with yet.
 * Problem('KeyUnreadable')
 */
export function readSecretsKeys(dataFolder: string): readonly Buffer[] {
  const ring = readKeyRing(hostFiles.secretsKey(dataFolder));
  if (ring === undefined || ring.current === null) return [];
  return keysIn(ring).map((key) => Buffer.from(key, 'hex'));
}

/** `readSecretsKeys` for frequent calls. It returns the same list until the file is replaced. */
export function secretsKeysReader(dataFolder: string): () => readonly Buffer[] {
  let last: { readonly stamp: string; readonly keys: readonly Buffer[] } | undefined;
  return () => {
    const stamp = stampOf(hostFiles.secretsKey(dataFolder));
    if (last?.stamp !== stamp) last = { stamp, keys: readSecretsKeys(dataFolder) };
    return last.keys;
  };
}

function stampOf(path: string): string {
  try {
    const { ino, ctimeMs } = statSync(path);
    return `${ino} ${ctimeMs}`;
  } catch (error) {
    // The read that follows reports it.
    return messageOf(error);
  }
}

/** Undefined if there is no such file. Problem('KeyUnreadable') */
export function readKeyRing(path: string): KeyRing | undefined {
  try {
    const ring = decodeKeyRing(readFileSync(path));
    if (ring === undefined) throw new Error('the file is damaged');
    return ring;
  } catch (cause) {
    if (isMissing(cause)) return undefined;
    const next = 'Copy that file from another node of the cluster';
    throw new Problem('KeyUnreadable', `Cannot read the keys in ${path}: ${messageOf(cause)}. ${next}.`, { cause });
  }
}

export function writeKeyRing(path: string, ring: KeyRing): void {
  replaceFile(path, encodeKeyRing(ring));
}

/** Like `writeKeyRing`, without blocking the thread. */
export function saveKeyRing(path: string, ring: KeyRing): Promise<void> {
  return replaceFileOnPool(path, encodeKeyRing(ring));
}

/** Undefined if the bytes are damaged. */
export function decodeKeyRing(bytes: Buffer): KeyRing | undefined {
  const ring = v.safeParse(keyRingSchema, decodeCheckedJson(bytes));
  return ring.success ? ring.output : undefined;
}

function encodeKeyRing({ current, others }: KeyRing): Buffer {
  return encodeCheckedJson({ format: 1, current, others });
}
