/**
 * The one-time conversions that follow a rise of the format level, or a restore of an earlier release. The register
 * lists those that are due. Each can be repeated and can run on several hosts at once, so after a failure the next run
 * simply continues. The cluster serves meanwhile.
 */
import { channel } from 'node:diagnostics_channel';
import { isProblem } from '../../base/problem.ts';
import { isWanted } from '../../cluster/register/register-document.ts';
import { type Conversion, finishConversion, pendingConversions } from '../../cluster/register/upgrade.ts';
import { gatherFacts, isServing } from '../cluster-facts.ts';
import type { AdminContext } from '../context.ts';
import { moveDomainsToRegister } from '../domains/accepted-domains.ts';
import { storageGroupsOf } from '../objects.ts';
import { settleOrganisation } from '../organisation.ts';
import { bindPostmaster } from '../recipients/postmaster.ts';
import { migrateReferences } from '../recipients/reference-migration.ts';
import { introduceSecretsKeyMethod } from './secrets-key-method.ts';

/** Gets the name of each step of an upgrade that has taken effect, so that tests can interrupt it there. */
export const upgradeSteps = channel('holdfast:upgrade-step');

interface Step {
  /** What the cluster lacks until the step is done, and what the step needs. */
  readonly lacks: string;
  /** Returns whether the step is done. */
  readonly run: (context: AdminContext) => Promise<boolean>;
}

const steps: Record<Conversion, Step> = {
  domains: {
    lacks: 'the accepted domains move into the register once every host runs',
    run: moveDomainsToRegister,
  },
  organisation: {
    lacks: "the organisation's settings reach every storage group once all are mounted",
    run: mergeOrganisation,
  },
  postmaster: {
    lacks: 'the postmaster is known only by its address until every storage group is mounted',
    run: bindPostmaster,
  },
  references: {
    lacks:
      'members and forwarding targets may be stored by address until every storage group is mounted, so do not reuse an address',
    run: bindReferences,
  },
  'secrets key': {
    lacks: "the register's secrets are sealed with secrets.key once every node, hub and access host runs",
    run: introduceSecretsKey,
  },
};

/** Runs the conversions that are due, and returns the others. One that has to wait does not delay those after it. */
export async function runConversions(context: AdminContext): Promise<readonly Conversion[]> {
  const left: Conversion[] = [];
  const pending = pendingConversions(await context.register());
  if (pending.length > 0) upgradeSteps.publish('level');
  for (const name of pending) {
    if (await isDone(context, name)) await context.changeRegister((document) => finishConversion(document, name));
    else left.push(name);
  }
  return left;
}

export function describePending(pending: readonly Conversion[]): string {
  return `the upgrade is not complete: ${pending.map((name) => steps[name].lacks).join('; ')}`;
}

async function isDone(context: AdminContext, name: Conversion): Promise<boolean> {
  try {
    const hasFinished = await steps[name].run(context);
    if (hasFinished) upgradeSteps.publish(name);
    return hasFinished;
  } catch (error) {
    if (!isProblem(error)) throw error;
    context.reportProgress(`Warning: a conversion (${name}) will be repeated: ${error.message}`);
    return false;
  }
}

/** A storage group that is still starting would lose its own settings in a merge without it. */
async function mergeOrganisation(context: AdminContext): Promise<boolean> {
  const facts = await gatherFacts(context);
  const wanted = storageGroupsOf(facts.document).filter(({ name }) => isWanted(facts.document, name));
  return wanted.every((group) => isServing(facts, group)) && (await settleOrganisation(context)).length === 0;
}

async function bindReferences(context: AdminContext): Promise<boolean> {
  const { isComplete, warnings } = await migrateReferences(context, storageGroupsOf(await context.register()));
  if (isComplete) for (const warning of warnings) context.reportProgress(warning);
  return isComplete;
}

async function introduceSecretsKey(context: AdminContext): Promise<boolean> {
  if ((await context.register()).secretsKeyId !== undefined) return true;
  return (await context.askHost(context.hostName, introduceSecretsKeyMethod, undefined)).length === 0;
}
