/** Checks a password against an imported hash. It blocks for as long as the hash costs, so it runs in a thread. */
import { argon2Sync, createHash, createHmac, pbkdf2Sync, timingSafeEqual } from 'node:crypto';
import md5Crypt from 'apache-md5';
import { hashSync as bcrypt } from 'bcryptjs';
import desCrypt from 'unix-crypt-td-js';
import { type ImportedHash, parseImportedHash } from '../../mail/passwords/imported-hash.ts';
import { shaCrypt } from './sha-crypt.ts';

/** False also for a hash that is malformed or over the cost limit. Other servers do not normalise passwords. */
export function matchesHash(password: string, text: string): boolean {
  const hash = parseImportedHash(text);
  // The C implementations stop at a NUL, and HMAC pads with them. The rehash would keep it in the password.
  if (hash.kind === 'unusable' || password === '' || password.includes('\0')) return false;
  const computed = Buffer.from(compute(Buffer.from(password), hash));
  const expected = 'text' in hash ? Buffer.from(hash.text) : hash.expected;
  return computed.length === expected.length && timingSafeEqual(computed, expected);
}

function compute(password: Buffer, hash: ImportedHash): Buffer | string {
  switch (hash.kind) {
    case 'des-crypt':
      return desCrypt([...password], hash.text.slice(0, 2));
    case 'md5-crypt':
      // The package takes each character for one byte, and its types describe an ES module that it is not.
      return (md5Crypt as unknown as typeof md5Crypt.default)(password.toString('latin1'), hash.text);
    case 'sha-crypt':
      return shaCrypt(password, hash);
    case 'bcrypt':
      return computeBcrypt(password, hash);
    case 'digest':
      return createHash(hash.digest).update(password).update(hash.salt).digest();
    case 'pbkdf2':
    case 'scram': {
      const key = pbkdf2Sync(password, hash.salt, hash.rounds, hash.expected.length, hash.digest);
      if (hash.kind === 'pbkdf2') return key;
      // StoredKey of RFC 5802, section 3.
      return createHash(hash.digest).update(createHmac(hash.digest, key).update('Client Key').digest()).digest();
    }
    case 'argon2': {
      const { algorithm, memory, passes, parallelism, salt: nonce, expected } = hash;
      const cost = { memory, passes, parallelism };
      return argon2Sync(algorithm, { message: password, nonce, tagLength: expected.length, ...cost });
    }
  }
}

function computeBcrypt(password: Buffer, { text, prehash }: ImportedHash & { kind: 'bcrypt' }): string {
  const setting = text.slice(0, 29);
  const digest = prehash === 'hmac' ? createHmac('sha256', setting.slice(7)) : createHash('sha256');
  const input = prehash === undefined ? password.toString() : digest.update(password).digest('base64');
  // The salt's last character has unused bits, which some generators set and the package clears.
  return setting + bcrypt(input, setting).slice(setting.length);
}
