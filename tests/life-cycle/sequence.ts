/**
 * Draws a sequence from a seed while running it, and shrinks one that fails. Each step is drawn from the model as the
 * steps before have left it, which a generator that runs ahead of the product could not do.
 */
import { checkAll } from './checks.ts';
import { Dice, type Operation, type Step } from './dice.ts';
import type { Model } from './model.ts';
import * as operations from './operations/all.ts';
import { reconnectHub } from './operations/failover.ts';
import * as ownAccess from './operations/own-access.ts';
import * as sharing from './operations/sharing.ts';
import { answerWith } from './operations/submit.ts';
import * as policyOperations from './policy/all.ts';
import { startHosting } from './policy/customer-operations.ts';
import { directoryOf } from './policy/directory.ts';
import { checkPolicy } from './policy/probes.ts';
import { Mismatch, Scene } from './scene.ts';
import { withoutCryptography } from './world/front-end.ts';
import type { Undo } from './world/replace.ts';
import { World } from './world/world.ts';

const STEPS = 20;

export interface Failure {
  readonly rule: Mismatch['rule'] | 'error';
  readonly message: string;
  readonly steps: readonly Step[];
  readonly transcript: readonly string[];
}

/** Changes the product, and returns how to undo that. */
export type Plant = () => readonly Undo[];

/** Of ten sequences, three have a mail policy, in three users make access of their own, and one is about sharing. */
export function runSeed(seed: number, plant?: Plant): Promise<Failure | undefined> {
  const planOf = hasPolicy(seed)
    ? policyPlan
    : hasOwnAccess(seed)
      ? ownAccessPlan
      : hasSharing(seed)
        ? sharingPlan
        : accountPlan;
  const stepsOf = (model: Model): Iterable<Step> => {
    const dice = new Dice(seed, model);
    return drawSteps(dice, model, planOf(dice));
  };
  return run(stepsOf, plant);
}

export function hasPolicy(seed: number): boolean {
  return [2, 3, 8].includes(seed % 10);
}

export function hasOwnAccess(seed: number): boolean {
  return [0, 4, 5].includes(seed % 10);
}

export function hasSharing(seed: number): boolean {
  return seed % 10 === 1;
}

/** Removes steps for as long as the same rule is broken. */
export async function shrink(failure: Failure, plant?: Plant): Promise<Failure> {
  let shortest = failure;
  for (let length = Number.POSITIVE_INFINITY; shortest.steps.length < length;) {
    length = shortest.steps.length;
    for (let index = length - 1; index >= 0; index--) {
      const steps = shortest.steps.toSpliced(index, 1);
      const shorter = index < shortest.steps.length ? await run(() => steps, plant) : undefined;
      if (shorter?.rule === failure.rule) shortest = shorter;
    }
  }
  return shortest;
}

export function printSteps({ rule, message, transcript }: Failure): string {
  return [...transcript.map((line) => `  ${line}`), `${rule}: ${message}`].join('\n');
}

export function printFailure(seed: number, failure: Failure): string {
  return `Seed ${seed} fails. To repeat it: npm run life-cycle -- --from ${seed} --sequences 1\n${printSteps(failure)}`;
}

/** What a sequence is drawn from. `opening`: its first operations. */
interface Plan {
  readonly urn: readonly Operation[];
  readonly opening: readonly Operation[];
}

/** Each sequence leaves some operations out and favours others, so that rare combinations come up (swarm testing). */
function urnOf(dice: Dice, all: readonly Operation[]): readonly Operation[] {
  return all.flatMap((operation) => {
    const factor = dice.oneOf(operation === operations.createMailbox ? [1, 2] : [0, 1, 1, 4]);
    return Array.from({ length: factor * operation.weight }, () => operation);
  });
}

/** Something must refer to a mailbox before a change of its address can do harm. */
function accountPlan(dice: Dice): Plan {
  const { createMailbox, createGroup, forward, backUp, submit, addAlias } = operations;
  const urn = urnOf(dice, Object.values(operations));
  const references = [dice.oneOf([createGroup, forward, createMailbox]), dice.oneOf([backUp, submit, addAlias])];
  return { urn, opening: [createMailbox, createMailbox, createMailbox, ...references] };
}

/** About half of the steps make, suspend or confirm access. The others change its mailbox and its targets. */
function ownAccessPlan(dice: Dice): Plan {
  const { createMailbox, createGroup, addAlias, remove, rename, removeAlias, revokeAccess, submit } = operations;
  const { checkOwnForwardings: _, ...own } = ownAccess;
  const favoured = urnOf(dice, [
    ...Object.values(own),
    remove,
    rename,
    removeAlias,
    revokeAccess,
    operations.convertToShared,
  ]);
  const urn = [...urnOf(dice, Object.values(operations)), ...favoured, ...favoured, ...favoured];
  const extra = dice.oneOf([createGroup, addAlias, submit]);
  const { joinDirectory, addOwnAppPassword, setOwnForwarding } = own;
  const made = [dice.oneOf([joinDirectory, addOwnAppPassword]), setOwnForwarding, setOwnForwarding];
  return { urn, opening: [createMailbox, createMailbox, createMailbox, extra, ...made] };
}

/** About half of the steps grant or revoke access, or move its parties. No customer may have the quarantine mailbox. */
function sharingPlan(dice: Dice): Plan {
  const { createMailbox, createGroup, addMember, removeMember, move, share, grantFullAccess, holdSpam } = operations;
  const favoured = urnOf(dice, [...Object.values(sharing), addMember, removeMember, move, share, grantFullAccess]);
  const others = Object.values(operations).filter((each) => each !== holdSpam);
  const urn = [...urnOf(dice, others), ...favoured, ...favoured, ...favoured];
  return { urn, opening: [...Array<Operation>(4).fill(createMailbox), createGroup, sharing.shareInbox] };
}

/**
 * More than half of the steps change the policy or the ways of mail. No customer may have the quarantine mailbox. The
 * model of a hub that is cut off assumes that a storage group serves its own members at once, unlike under a policy.
 */
function policyPlan(dice: Dice): Plan {
  const { createMailbox, createGroup, addMember, forward, addAlias, holdSpam, failOverWithWaitingMail } = operations;
  const { addRules, setScript, addDirectoryAlias } = policyOperations;
  const others = Object.values(operations).filter((each) => each !== holdSpam && each !== failOverWithWaitingMail);
  const favoured = urnOf(dice, [...Object.values(policyOperations), createGroup, addMember, forward, addAlias]);
  const urn = [...urnOf(dice, others), ...favoured, ...favoured, ...favoured, ...favoured];
  const ways = [createGroup, dice.oneOf([addAlias, addDirectoryAlias, forward]), dice.oneOf([forward, setScript])];
  return { urn, opening: [startHosting, ...Array<Operation>(4).fill(createMailbox), ...ways, addRules] };
}

function* drawSteps(dice: Dice, model: Model, { urn, opening: first }: Plan): Iterable<Step> {
  const opening = [...first];
  for (let count = 0; count < STEPS;) {
    const operation: Operation = opening.shift() ?? dice.oneOf(urn);
    const step = operation.draw(dice, model);
    if (step === undefined) continue;
    count += 1;
    yield operation.changesOnlyPolicy ? Object.assign(step, { changesOnlyPolicy: true }) : step;
  }
}

async function run(stepsOf: (model: Model) => Iterable<Step>, plant?: Plant): Promise<Failure | undefined> {
  const undos = [...withoutCryptography(), ...(plant?.() ?? [])];
  const scene = new Scene(new World());
  const steps: Step[] = [];
  try {
    await scene.world.start({ people: directoryOf(scene.model) });
    for (const step of stepsOf(scene.model)) {
      steps.push(step);
      const lines = scene.transcript.length;
      await step(scene);
      if (scene.transcript.length === lines) continue;
      await (step.changesOnlyPolicy ? checkPolicy : checkAll)(scene, false);
      if (scene.model.queued === undefined) await ownAccess.checkOwnForwardings(scene);
    }
    for (const step of [reconnectHub, answerWith('refused')]) await step(scene);
    await checkAll(scene, true);
    return undefined;
  } catch (error) {
    const { transcript } = scene;
    if (error instanceof Mismatch) return { rule: error.rule, message: error.message, steps, transcript };
    return { rule: 'error', message: error instanceof Error ? String(error.stack) : String(error), steps, transcript };
  } finally {
    scene.world.close();
    for (const undo of undos.toReversed()) undo();
  }
}
