/** Encrypts passwords in the register, which is also stored on a witness's share, with a key that only hosts have. */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { messageOf, Problem } from '../../base/problem.ts';
import { hostFiles } from './cluster-files.ts';

const ALGORITHM = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Base64. Problem('KeyMissing') */
export function sealSetting(dataFolder: string, text: string): string {
  return sealWithKey(sharedKeyIn(dataFolder), text);
}

/** `shared`: the hosts' heartbeat key. */
export function sealWithKey(shared: Buffer, text: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(ALGORITHM, keyFrom(shared), nonce);
  return Buffer.concat([nonce, cipher.update(text, 'utf8'), cipher.final(), cipher.getAuthTag()]).toString('base64');
}

/** Throws when it was locked in another cluster, or is damaged. */
export function openSetting(dataFolder: string, sealed: string): string {
  const bytes = Buffer.from(sealed, 'base64');
  const decipher = createDecipheriv(ALGORITHM, keyFrom(sharedKeyIn(dataFolder)), bytes.subarray(0, NONCE_BYTES));
  decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]).toString('utf8');
}

function keyFrom(shared: Buffer): Buffer {
  return Buffer.from(hkdfSync('sha256', shared, '', 'holdfast settings', KEY_BYTES));
}

function sharedKeyIn(dataFolder: string): Buffer {
  try {
    return readFileSync(hostFiles.heartbeatKey(dataFolder));
  } catch (error) {
    const next = 'Copy that file from another host of the cluster';
    throw new Problem('KeyMissing', `Cannot encrypt or decrypt a password: ${messageOf(error)}. ${next}.`);
  }
}
