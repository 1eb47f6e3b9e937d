/**
 * Faults that the life-cycle test must find. Each replaces a method of the product, or alters a request between two of
 * its parts, for the time of one sequence. The product has no switch for any of them.
 */
import type { Method } from '../../src/base/wire/method.ts';
import { changeMailbox, requestsOf } from '../../src/copy-api/mailbox-change.ts';
import { peopleMethods } from '../../src/copy-api/people-methods.ts';
import type { Mismatch } from './scene.ts';
import { type Failure, type Plant, runSeed } from './sequence.ts';
import { Cluster } from './world/cluster.ts';
import { replace, type Undo } from './world/replace.ts';

export interface PlantedFault {
  readonly name: string;
  /** It counts as found only if one of these rules is broken. */
  readonly breaks: readonly Mismatch['rule'][];
  /** The search starts here. `npm run life-cycle -- --planted` prints a better one when the operations have changed. */
  readonly seed: number;
  readonly plant: Plant;
}

export const SEARCHED_SEEDS = 500;

export const plantedFaults: readonly PlantedFault[] = [
  {
    name: 'a display name beats an alias',
    breaks: ['command', 'listing', 'reads', 'sends', 'receives'],
    seed: 215,
    plant: () => [
      intercept(peopleMethods.namedMailboxes, async (request, ask) => {
        const { mailboxes } = await ask(peopleMethods.mailboxPage, { after: '', limit: 100, isBrief: false });
        return (await ask(peopleMethods.namedMailboxes, request)).map((owner) => {
          const alias = request.names.find((name) => owner.otherAddresses?.includes(name));
          const impostor = mailboxes.find(({ displayName }) => displayName === alias);
          return impostor === undefined ? owner : { ...impostor, otherAddresses: [impostor.displayName] };
        });
      }),
    ],
  },
  {
    name: 'Set-Mailbox is applied in part',
    breaks: ['listing', 'reads', 'receives'],
    seed: 8,
    plant: () => [
      intercept(changeMailbox, async ({ parts }, ask) => {
        for (const { method, question } of requestsOf(parts)) await ask(method, question);
      }),
    ],
  },
];

/** The first seed from the fault's own that finds it. That sequence must pass without the fault. */
export async function findPlanted(fault: PlantedFault): Promise<{ seed: number; failure: Failure } | undefined> {
  for (let seed = fault.seed; seed < fault.seed + SEARCHED_SEEDS; seed++) {
    const failure = await runSeed(seed, fault.plant);
    if (failure !== undefined && fault.breaks.some((rule) => rule === failure.rule) && !(await runSeed(seed)))
      return { seed, failure };
  }
  return undefined;
}

type Ask = <Q, A>(method: Method<Q, A>, request: NoInfer<Q>) => Promise<A>;

/** Answers the requests of one method from commands and moves. `ask` reaches the same storage group, unaltered. */
function intercept<Q, A>(
  method: Method<Q, A>,
  answer: (request: Q, ask: Ask, cluster: Cluster, storageGroup: string) => Promise<A>,
): Undo {
  return replace(
    Cluster.prototype,
    'askActiveCopy',
    (original) =>
      function (this: Cluster, storageGroup: string, asked: Method, request: unknown) {
        const ask = original.bind(this, storageGroup) as Ask;
        return asked.name === method.name ? answer(request as Q, ask, this, storageGroup) : ask(asked, request);
      } as Cluster['askActiveCopy'],
  );
}
