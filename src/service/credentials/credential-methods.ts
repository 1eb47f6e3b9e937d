/** The requests by which hosts exchange keys and certificates. A pure witness may call none of them. */
import * as v from 'valibot';
import { quickCall } from '../../admin/host-methods.ts';
import { keyPairSchema } from '../../admin/security/credential-methods.ts';
import { defineMethod } from '../../base/wire/method.ts';
import { replacementSteps } from '../../cluster/credential-replacement.ts';
import { hexKey, keyRingSchema } from '../../platform/config/secrets-key.ts';

export const keyMethods = {
  secretsKeys: defineMethod('secrets-keys', { ...quickCall, response: v.nullable(keyRingSchema) }),
  /**
   * Stores new keys. The host decrypts and verifies with them at once, but encrypts and signs with them only when the
   * register names them.
   */
  stageKeys: defineMethod('stage-keys', {
    ...quickCall,
    request: v.object({ secrets: v.exactOptional(hexKey), heartbeat: v.exactOptional(hexKey) }),
  }),
  /** Reads the register, and returns when the host's files and connections agree with it. */
  follow: defineMethod('follow-credentials', {
    ...quickCall,
    response: v.object({
      certificate: v.string(),
      followed: v.nullable(v.object({ authority: v.string(), step: v.picklist(replacementSteps) })),
      hasHeartbeatKey: v.boolean(),
      /** Which administrative credentials an administrator has left in the host's data folder. */
      holds: v.object({ administrator: v.boolean(), token: v.boolean(), authority: v.boolean() }),
    }),
  }),
  /** Installs a new certificate for the key that the host already has. */
  installCertificate: defineMethod('install-host-certificate', { ...quickCall, request: v.string() }),
  /** Replaces the folders `admin` and `ca`. `ca` lists the authorities that the shell trusts. */
  installAdministration: defineMethod('install-administration', {
    ...quickCall,
    request: v.object({
      ca: v.string(),
      administrator: v.exactOptional(keyPairSchema),
      token: v.exactOptional(v.string()),
      authority: v.exactOptional(keyPairSchema),
    }),
  }),
  installClientCertificate: defineMethod('install-client-certificate', {
    ...quickCall,
    request: v.object({ ...keyPairSchema.entries, ca: v.string() }),
  }),
};
