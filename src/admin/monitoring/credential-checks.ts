/** The checks on the shared keys and on an unfinished Update-ClusterCredentials. They appear only if they fail. */
import { hasReached, REPLACEMENT_COMMAND } from '../../cluster/credentials/replacement.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import type { CheckResult } from '../check-result.ts';
import type { HostCondition } from '../context.ts';

/** `server` is the host that checks. */
export function credentialChecks(
  server: string,
  document: RegisterDocument,
  conditions: readonly Pick<HostCondition, 'host' | 'keyFault'>[],
): readonly CheckResult[] {
  const checks = [
    { server, check: 'CredentialReplacement', error: unfinishedReplacement(document) },
    { server, check: 'SharedKeys', error: missingSecretsKey(document) },
    ...conditions.map(({ host, keyFault }) => ({ server: host, check: 'SharedKeys', error: keyFault })),
  ];
  return checks.filter(({ error }) => error !== undefined);
}

function unfinishedReplacement({ credentialReplacement: record }: RegisterDocument): string | undefined {
  if (record === undefined) return undefined;
  const state = hasReached(record, 'locked')
    ? 'running hosts refuse the old shell certificate and API token, but the old shared keys may still work'
    : 'the old credentials still work';
  return `the replacement of the cluster's credentials is unfinished: ${state}. Start every host, and run ${REPLACEMENT_COMMAND} again`;
}

function missingSecretsKey(document: RegisterDocument): string | undefined {
  if (document.secretsKeyId !== undefined) return undefined;
  return "the cluster has no secrets.key yet, so a witness's disk opens the register's secrets. It is created once every node, hub and access host runs";
}
