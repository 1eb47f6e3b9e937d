/** How a simulated cluster is formed: the changes that make its first register. */
import { assert } from '../base/assert.ts';
import { setAddresses } from '../cluster/addresses/address-changes.ts';
import { formCluster } from '../cluster/register/changes.ts';
import { addServer, addStorageGroup, setFenceCommand, setTraits } from '../cluster/register/configuration-changes.ts';
import type { Decide, Register } from '../cluster/register/register.ts';
import type { RegisterDocument } from '../cluster/register/register-document.ts';
import type { ClusterOptions } from './cluster-options.ts';
import { SERVER_ADDRESS } from './front-ends/front-ends.ts';

export interface FirstRegister {
  readonly clusterId: string;
  readonly formatLevel: number;
  readonly server: string;
  readonly storageGroup: string;
  readonly copies: readonly string[];
}

type Step = (document: RegisterDocument) => RegisterDocument | undefined;

export async function writeFirstRegister(
  register: Register,
  first: FirstRegister,
  options: ClusterOptions,
): Promise<void> {
  const later = stepsOf(first, options).map(
    (step): Decide =>
      (document) =>
        document && step(document),
  );
  for (const step of [formCluster(first.clusterId, first.formatLevel), ...later]) {
    const outcome = await register.change(step, { timeoutMs: 1_000 });
    assert(outcome.kind === 'changed', 'A cluster is formed while nothing is broken');
  }
}

function stepsOf({ server, storageGroup, copies }: FirstRegister, options: ClusterOptions): readonly Step[] {
  const { mode = 'sync', circularLogging = false, sharedStorage: shared, traits = {} } = options;
  const group = { name: storageGroup, copies, mode, sharedStorage: shared !== undefined, circularLogging };
  const steps: Step[] = [(document) => addStorageGroup(document, group)];
  if (shared !== undefined && shared.fence !== 'none')
    steps.push((document) => setFenceCommand(document, storageGroup, 'off'));
  for (const [copy, own] of Object.entries(traits))
    steps.push((document) => setTraits(document, storageGroup, copy, own));
  steps.push((document) =>
    addServer(document, { name: server, storageGroups: [storageGroup], redundantMachines: copies }),
  );
  if (options.frontEnds === true)
    steps.push((document) => setAddresses(document, server, { addresses: [SERVER_ADDRESS], command: undefined }));
  return steps;
}
