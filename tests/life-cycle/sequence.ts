/**
 * Draws a sequence from a seed while running it, and shrinks one that fails. Each step is drawn from the model as the
 * steps before have left it, which a generator that runs ahead of the product could not do.
 */
import { HIGHEST_LEVEL } from '../../src/base/format-levels.ts';
import { checkAll } from './checks.ts';
import { Dice, type Operation, type Step } from './dice.ts';
import type { Model } from './model.ts';
import * as operations from './operations/all.ts';
import { reconnectHub } from './operations/failover.ts';
import { answerWith } from './operations/submit.ts';
import { Mismatch, Scene } from './scene.ts';
import { withoutCryptography } from './world/front-end.ts';
import type { Undo } from './world/replace.ts';
import { World } from './world/world.ts';

const FIRST_MAILBOXES = 3;
const STEPS = 20;
/** The product does not pass these yet. */
const PENDING = ['unlock', 'move', 'remove', 'undelete', 'rename', 'removeAlias'];

export interface Failure {
  readonly rule: Mismatch['rule'] | 'error';
  readonly message: string;
  readonly steps: readonly Step[];
  readonly transcript: readonly string[];
}

/** Changes the product, and returns how to undo that. */
export type Plant = () => readonly Undo[];

export function runSeed(seed: number, plant?: Plant): Promise<Failure | undefined> {
  return run((model) => drawSteps(new Dice(seed, model), model), plant);
}

/** Removes steps for as long as the same rule is broken. */
export async function shrink(failure: Failure, plant?: Plant): Promise<Failure> {
  let shortest = failure;
  for (let length = Number.POSITIVE_INFINITY; shortest.steps.length < length; ) {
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

/** Each sequence leaves some operations out and favours others, so that rare combinations come up (swarm testing). */
function* drawSteps(dice: Dice, model: Model): Iterable<Step> {
  const urn = Object.entries(operations)
    .filter(([n]) => !PENDING.includes(n))
    .map(([, o]) => o)
    .flatMap((operation) =>
      Array<Operation>(
        operation.weight * dice.oneOf(operation === operations.createMailbox ? [1, 2] : [0, 1, 1, 4]),
      ).fill(operation),
    );
  for (let count = 0; count < STEPS; ) {
    const step = (count < FIRST_MAILBOXES ? operations.createMailbox : dice.oneOf(urn)).draw(dice, model);
    if (step === undefined) continue;
    count += 1;
    yield step;
  }
}

async function run(stepsOf: (model: Model) => Iterable<Step>, plant?: Plant): Promise<Failure | undefined> {
  const undos = [...withoutCryptography(), ...(plant?.() ?? [])];
  const scene = new Scene(new World(HIGHEST_LEVEL));
  const steps: Step[] = [];
  try {
    await scene.world.start();
    for (const step of stepsOf(scene.model)) {
      steps.push(step);
      await step(scene);
      await checkAll(scene, false);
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
