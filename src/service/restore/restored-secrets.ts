/**
 * Seals a restored register's secrets with the restored cluster's keys. It gets a new `secrets.key`, because the
 * described one may have been stolen since. The archive's record may come from a later description, with other keys.
 */
import { mapAlertSecrets, mapSecrets } from '../../cluster/credentials/sealed-fields.ts';
import { resealer } from '../../platform/config/sealed-setting.ts';
import { newKey } from '../../platform/config/secrets-key.ts';
import type { Founding } from '../formation/form-cluster.ts';

/** `keys` open the secrets of `founding.document`. */
export function withOwnSecrets<F extends Founding>(founding: F, keys: readonly string[]): F {
  const heartbeatKey = founding.heartbeatKey?.toString('hex') ?? newKey();
  const secretsKey = newKey();
  const resealed = mapSecrets(founding.document, resealer(secretsKey, keys));
  const document = mapAlertSecrets(resealed, resealer(heartbeatKey, keys));
  return { ...founding, document, heartbeatKey: Buffer.from(heartbeatKey, 'hex'), secretsKey };
}
