/**
 * Faults that the life-cycle test must find. Each replaces a method of the product, or alters a request between two of
 * its parts, for the time of one sequence. The product has no switch for any of them.
 */

import { GROUP } from '../../src/admin/testing/fake-cluster.ts';
import type { Method } from '../../src/base/wire/method.ts';
import { changeMailbox, requestsOf } from '../../src/copy-api/accounts/mailbox-change.ts';
import { moveMethods } from '../../src/copy-api/mailboxes/move-methods.ts';
import { retentionMethods } from '../../src/copy-api/mailboxes/retention-methods.ts';
import { claimMethods } from '../../src/copy-api/recipients/claim-methods.ts';
import { recipientMethods } from '../../src/copy-api/recipients/recipient-methods.ts';
import { MailboxContext } from '../../src/dav/service/context.ts';
import { RecipientDirectory } from '../../src/directory/recipients.ts';
import { type CollectionName, isMailFolder } from '../../src/mail/collection-names.ts';
import { addressIn } from '../../src/mail/transit/recipient-reference.ts';
import { HeldMail } from '../../src/mailbox/outbox/held-mail.ts';
import { RedirectReview } from '../../src/mailbox/redirect-review.ts';
import { StoredSettings } from '../../src/store/mailbox-settings/mailbox-settings.ts';
import { SettingRows } from '../../src/store/mailbox-settings/setting-rows.ts';
import type { RightsHolder } from '../../src/store/mailbox-state.ts';
import { StoredAccess } from '../../src/store/recipients/accounts/mailbox-access.ts';
import { RecipientTables } from '../../src/store/recipients/recipient-tables.ts';
import { HubCore } from '../../src/transport/hub-core.ts';
import { policyFaults } from './policy/planted-faults.ts';
import type { Mismatch } from './scene.ts';
import { type Failure, hasOwnAccess, hasPolicy, hasSharing, type Plant, runSeed } from './sequence.ts';
import { Cluster } from './world/cluster.ts';
import { HostedGroup } from './world/hosted-group.ts';
import { SECOND } from './world/names.ts';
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

const ownAccessFaults: readonly PlantedFault[] = [
  {
    name: 'a suspended app password logs in',
    breaks: ['reads'],
    seed: 1000,
    plant: () => [
      replace(StoredAccess.prototype, 'validAppPasswords', () => Reflect.get(StoredAccess.prototype, 'appPasswords')),
    ],
  },
  {
    name: "a user's forwarding follows the address",
    breaks: ['receives'],
    seed: 1035,
    plant: () => [replace(RedirectReview.prototype, 'bindTargets', () => async () => undefined)],
  },
  {
    name: 'the directory is not asked about a user who forwards',
    breaks: ['receives'],
    seed: 1014,
    plant: () => [replace(RedirectReview.prototype, 'checkAccount', () => async () => undefined)],
  },
  {
    name: 'an unlock sends revoked mail',
    breaks: ['held mail'],
    seed: 1170,
    plant: () => [replace(HeldMail.prototype, 'revoked', () => (_id, message) => message)],
  },
];

const sharingFaults: readonly PlantedFault[] = [
  {
    name: "a folder's right of a group needs the group's storage group",
    breaks: ['reads'],
    seed: 91,
    plant: () => [replace(StoredSettings.prototype, 'granteesIn', () => () => [])],
  },
  {
    name: 'Default reaches another customer',
    breaks: ['reads'],
    seed: 11,
    plant: () => [
      replace(
        StoredSettings.prototype,
        'rightsOf',
        (original) =>
          function (this: StoredSettings, folderId: number, holder: RightsHolder) {
            return original.call(this, folderId, holder, true);
          },
      ),
    ],
  },
];

export const plantedFaults: readonly PlantedFault[] = [
  { name: 'members are stored by address', breaks: ['receives'], seed: 6, plant: () => [targetsByAddress('group')] },
  {
    name: 'forwarding targets are stored by address',
    breaks: ['receives'],
    seed: 809,
    plant: () => [targetsByAddress('mailbox')],
  },
  {
    name: 'queued mail goes to an address',
    breaks: ['receives'],
    seed: 7,
    plant: () => [
      replace(
        RecipientDirectory.prototype,
        'referenceTo',
        () =>
          ({ address }) =>
            address,
      ),
    ],
  },
  {
    name: 'a bounce goes to an address',
    breaks: ['receives'],
    seed: 46,
    plant: () => [replace(RecipientDirectory.prototype, 'guidFor', () => () => undefined)],
  },
  {
    name: 'a restore goes by address',
    breaks: ['command', 'receives'],
    seed: 7,
    plant: () => [
      replace(
        Cluster.prototype,
        'answerHost',
        (original) =>
          function (this: Cluster, host: string, method: string, order: object) {
            return original.call(this, host, method, { ...order, sourceGuid: undefined });
          },
      ),
    ],
  },
  {
    name: 'held mail leaves when its account is removed',
    breaks: ['held mail'],
    seed: 317,
    plant: () => [
      replace(
        HostedGroup.prototype,
        'failOver',
        (original) =>
          async function (this: HostedGroup, ...parameters: Parameters<HostedGroup['failOver']>) {
            await original.call(this, ...parameters);
            replace(this.store.recipients.sending, 'find', (find) => (guid) => {
              const account = find(guid);
              return account?.place === 'removed' ? { ...account, isLocked: false } : account;
            });
          },
      ),
    ],
  },
  {
    name: 'sending on behalf passes for Send As',
    breaks: ['sends'],
    seed: 226,
    plant: () => [
      replace(
        HubCore.prototype,
        'maySendAs',
        (original) =>
          async function (this: HubCore, ...request) {
            const right = await original.apply(this, request);
            return typeof right === 'object' ? { ...right, isOnBehalf: false } : right;
          },
      ),
    ],
  },
  {
    name: 'the source of a move is listed as a deleted user',
    breaks: ['listing'],
    seed: 2,
    plant: () => [
      intercept(recipientMethods.removedMailboxes, async (_, ask) => [
        ...(await ask(recipientMethods.removedMailboxes, undefined)),
        ...(await ask(moveMethods.departedMailboxes, undefined)),
      ]),
    ],
  },
  {
    name: 'the source of a move comes back under the same GUID',
    breaks: ['unique'],
    seed: 2,
    plant: () => [
      intercept(moveMethods.arriveMailbox, async (request, ask, cluster, storageGroup) => {
        const answer = await ask(moveMethods.arriveMailbox, request);
        const source = storageGroup === SECOND ? GROUP : SECOND;
        await cluster.askActiveCopy(source, recipientMethods.connectMailbox, {
          guid: request.mailbox.guid,
          address: 'twin@a.test',
        });
        return answer;
      }),
    ],
  },
  {
    name: 'an undeleted mailbox regains an alias that another storage group has given away',
    breaks: ['unique'],
    seed: 259,
    plant: () => [
      intercept(claimMethods.claim, async (request, ask) =>
        (await ask(claimMethods.claim, request)).filter(({ address }) => address === request.addresses[0]),
      ),
    ],
  },
  {
    name: 'a display name beats an alias',
    breaks: ['command', 'listing', 'reads', 'sends', 'receives'],
    seed: 109,
    plant: () => [
      intercept(recipientMethods.namedMailboxes, async (request, ask) => {
        const { mailboxes } = await ask(recipientMethods.mailboxPage, { after: '', limit: 100, isBrief: false });
        return (await ask(recipientMethods.namedMailboxes, request)).map((owner) => {
          const alias = request.names.find((name) => owner.otherAddresses?.includes(name));
          const impostor = mailboxes.find(({ displayName }) => displayName === alias);
          return impostor === undefined ? owner : { ...impostor, otherAddresses: [impostor.displayName] };
        });
      }),
    ],
  },
  {
    name: 'a move leaves a kind of data behind',
    breaks: ['listing', 'reads'],
    seed: 57,
    plant: () => [
      intercept(moveMethods.describeMailbox, async (request, ask) => {
        const description = await ask(moveMethods.describeMailbox, request);
        return { ...description, mailbox: { ...description.mailbox, access: undefined } };
      }),
    ],
  },
  {
    name: 'Set-Mailbox is applied in part',
    breaks: ['listing', 'reads', 'receives'],
    seed: 37,
    plant: () => [
      intercept(changeMailbox, async ({ parts }, ask) => {
        for (const { method, question } of requestsOf(parts)) await ask(method, question);
      }),
    ],
  },
  {
    name: 'a hold does not keep deleted mail',
    breaks: ['hold'],
    seed: 59,
    plant: () => [replace(SettingRows.prototype, 'isOnHold', () => () => false)],
  },
  {
    name: 'an erasure leaves the source of an earlier move',
    breaks: ['erasure'],
    seed: 36,
    plant: () => [
      intercept(retentionMethods.erase, async (request, ask) => {
        if (request.isHome) await ask(retentionMethods.erase, request);
      }),
    ],
  },
  {
    name: 'a move leaves the shares of a calendar behind',
    breaks: ['calendar'],
    seed: 76,
    plant: () => [
      intercept(moveMethods.describeMailbox, async (request, ask) => {
        const { mailbox, ...description } = await ask(moveMethods.describeMailbox, request);
        const folders = mailbox.folders.map((folder) => (isMailFolder(folder) ? folder : { ...folder, grants: [] }));
        return { ...description, mailbox: { ...mailbox, folders } };
      }),
    ],
  },
  {
    name: 'a share shows private events',
    breaks: ['calendar'],
    seed: 1,
    plant: () => [
      replace(
        MailboxContext.prototype,
        'find',
        (original) =>
          function (this: MailboxContext, name: CollectionName) {
            const collection = original.call(this, name);
            return collection?.masked === 'private' ? { ...collection, masked: 'none' } : collection;
          },
      ),
    ],
  },
  ...ownAccessFaults,
  ...sharingFaults,
  ...policyFaults,
];

const unplantedRuns = new Map<number, Failure | undefined>();

/** Runs each seed once, however many faults share it. */
export async function runUnplanted(seed: number): Promise<Failure | undefined> {
  if (!unplantedRuns.has(seed)) unplantedRuns.set(seed, await runSeed(seed));
  return unplantedRuns.get(seed);
}

/** The first seed that finds it. That sequence must pass without the fault. */
export async function findPlanted(
  fault: PlantedFault,
  from = fault.seed,
): Promise<{ seed: number; failure: Failure } | undefined> {
  for (let seed = from; seed < from + SEARCHED_SEEDS; seed++) {
    if (policyFaults.includes(fault) && !hasPolicy(seed)) continue;
    if (ownAccessFaults.includes(fault) && !hasOwnAccess(seed)) continue;
    if (sharingFaults.includes(fault) && !hasSharing(seed)) continue;
    const failure = await runSeed(seed, fault.plant);
    if (failure !== undefined && fault.breaks.some((rule) => rule === failure.rule) && !(await runUnplanted(seed)))
      return { seed, failure };
  }
  return undefined;
}

/** Of members, or of forwarding targets, in other storage groups. */
function targetsByAddress(kind: 'group' | 'mailbox'): Undo {
  return replace(
    RecipientTables.prototype,
    'recipientsOf',
    (original) =>
      function (this: RecipientTables, id: number) {
        const targets = original.call(this, id);
        const isAffected = targets !== undefined && this.isGroup(id) === (kind === 'group');
        return isAffected ? { ...targets, elsewhere: targets.elsewhere.map(addressIn) } : targets;
      },
  );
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
