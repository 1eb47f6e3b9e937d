/** The work on keys and certificates that a command leaves to its host's service (service/credentials). */
import * as v from 'valibot';
import { type Checked, defineMethod } from '../../base/wire/method.ts';
import { text } from '../../base/wire/schemas.ts';
import { MAX_AUTHORITY_LENGTH } from '../../cluster/credential-replacement.ts';
import { longCall } from '../host-methods.ts';

const pem = text(MAX_AUTHORITY_LENGTH);

export const keyPairSchema = v.object({ certificate: pem, key: pem });

/**
 * What the shell creates for Update-ClusterCredentials. It sends the request twice: without `secrets` to announce the
 * authority, and with them once it uses its new certificate. So no failure leaves the shell locked out.
 */
export const newCredentialsSchema = v.object({
  authority: pem,
  tokenSha256: v.pipe(v.string(), v.hexadecimal(), v.length(64)),
  secrets: v.exactOptional(v.object({ authorityKey: pem, administrator: keyPairSchema, token: text(200) })),
});

export type NewCredentials = Checked<typeof newCredentialsSchema>;

/** Only a command on the same host calls these, so that every use is audited. */
const ownCall = { ...longCall, callers: [] };

export const credentialMethods = {
  replace: defineMethod('replace-credentials', { ...ownCall, request: newCredentialsSchema }),
  /** Issues one certificate for mail clients, and installs it on all of `hosts`. */
  issueClientCertificate: defineMethod('issue-client-certificate', {
    ...ownCall,
    request: v.object({ authority: keyPairSchema, names: v.array(v.string()), hosts: v.array(v.string()) }),
  }),
};
