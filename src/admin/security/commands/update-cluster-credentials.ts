/**
 * Update-ClusterCredentials: makes everything on a stolen disk worthless to the cluster. The shell creates the new
 * credentials (tools/shell/update-credentials.ts), and the host's service installs them (service/credentials).
 */
import { z } from 'zod';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { decodeBody } from '../../../base/wire/method.ts';
import { REPLACEMENT_COMMAND } from '../../../cluster/credentials/replacement.ts';
import { keyOfHost } from '../../../cluster/register/configuration/host-keys.ts';
import type { RegisterDocument } from '../../../cluster/register/register-document.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { sameName } from '../../objects.ts';
import { nameOfHost } from '../../parameters/schemas.ts';
import { credentialMethods, newCredentialsSchema } from '../credential-methods.ts';
import { exposedSecrets } from '../exposed-secrets.ts';

const CANNOT = "Cannot replace the cluster's credentials";
const MAX_CREDENTIALS_CHARACTERS = 10_000;

export const updateClusterCredentials = declareCommand({
  name: REPLACEMENT_COMMAND,
  synopsis: "Replaces the cluster's certificate authority, certificates, API token and shared keys.",
  description:
    'For a stolen or compromised machine, after Remove-ClusterNode has evicted it. Mail is served throughout. Run it in the shell, which writes the new folders admin and ca; the old CA key is not needed. Open join tokens become invalid. If it is interrupted, or a host is off, run it again. It ends with the secrets that you must change elsewhere.',
  parameters: () =>
    z.strictObject({
      StolenHost: nameOfHost('The evicted host. Without it, every host must be running at the start.').optional(),
      NewCredentials: z.string().max(MAX_CREDENTIALS_CHARACTERS).describe('The shell supplies this.').optional(),
    }),
  positional: ['StolenHost'],
  permission: 'Server Administrator',
  change: { asks: true, describe: () => 'Replace the certificate authority, the API token and the shared keys' },
  columns: [
    { name: 'Secret', type: 'text', description: 'A secret that was on the stolen disk, and is still valid.' },
    { name: 'Remedy', type: 'text', description: 'How to change it.' },
  ],
  defaultFormat: 'List',
  examples: [
    { line: `${REPLACEMENT_COMMAND} mbx01-node2`, what: 'After the theft and eviction of that node.' },
    { line: REPLACEMENT_COMMAND, what: 'After the loss of a machine that had only the folder admin or ca.' },
  ],
  handler: async (context, { StolenHost: stolen, NewCredentials: given }) => {
    const document = await context.register();
    if (stolen !== undefined) mustBeEvicted(context, document, stolen);
    if (given === undefined) {
      const state = 'only the shell can store the new ones';
      throw new Problem('ShellNeeded', `${CANNOT}: ${state}. Run holdfast ${REPLACEMENT_COMMAND} on a node.`);
    }
    const credentials = decodeBody(newCredentialsSchema, Buffer.from(given));
    if (document.credentialReplacement === undefined && credentials.secrets === undefined)
      await mustBeReady(context, document, stolen);
    await context.askHost(context.hostName, credentialMethods.replace, credentials, (line) =>
      context.reportProgress(line),
    );
    return credentials.secrets === undefined ? [] : await exposedSecrets(context);
  },
});

/** A member would be given the new keys. Problem('HostStillMember' | 'HostNotEvicted') */
function mustBeEvicted({ configuration }: AdminContext, { evicted = [] }: RegisterDocument, stolen: string): void {
  const member = sameName(
    configuration.hosts.map(({ name }) => name),
    stolen,
  );
  if (member !== undefined) {
    const next = `Evict it first with Remove-ClusterNode ${member}. If a new machine has taken its name, leave the name out`;
    throw new Problem(
      'HostStillMember',
      `${CANNOT}: ${member} is still a member, and would get the new ones. ${next}.`,
    );
  }
  if (sameName(evicted, stolen) !== undefined) return;
  const next = 'Check the name, or leave it out';
  throw new Problem('HostNotEvicted', `${CANNOT}: no host called ${stolen} was evicted from this cluster. ${next}.`);
}

/** Problem('HostStillMember' | 'HostKeyUnknown') */
async function mustBeReady(
  context: AdminContext,
  document: RegisterDocument,
  stolen: string | undefined,
): Promise<void> {
  for (const { host, reachable } of await context.hostReports()) {
    if (!reachable && stolen === undefined) {
      const next = `If it was stolen, evict it first with Remove-ClusterNode ${host}. Otherwise start it, or name the evicted host`;
      throw new Problem('HostStillMember', `${CANNOT}: ${host} does not answer, and is still a member. ${next}.`);
    }
    // Without a pinned key, the thief of the old authority could answer in its name.
    if (keyOfHost(document, host) === undefined)
      throw temporaryProblem(
        'HostKeyUnknown',
        `${CANNOT}: ${host} has not registered its key yet. Start it, and try again.`,
      );
  }
}
