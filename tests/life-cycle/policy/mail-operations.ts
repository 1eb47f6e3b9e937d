/** Scripts that redirect and answer, block and allow lists, and failovers while probes are under way. */
import type { Operation } from '../dice.ts';
import { manages } from '../model.ts';
import { anyMailbox, onMailbox } from '../operations/account.ts';
import { BULK, BULK_CLIENT, CUSTOMERS, FRIEND, OPERATOR, PEST, STORAGE_GROUPS } from '../world/names.ts';
import type { Script } from './policy.ts';
import { checkPolicy, checkPolicyAcross } from './probes.ts';

const scripting = onMailbox(8, anyMailbox, (dice, model, { caller, Identity }) => {
  const others = model.live.filter((each) => each !== model.find(caller, Identity));
  const address = (dice.chance(70) ? dice.anyOf(dice.anyOf(others)?.mailAddresses ?? []) : undefined) ?? FRIEND;
  const redirect = dice.chance(75) ? { address, keepsCopy: dice.chance(50) } : undefined;
  const script = { redirect, replies: redirect === undefined || dice.chance(40) };
  return async (scene, _subject, mailbox) => {
    const parameters = { Identity: 'own', Mailbox: Identity, Script: textOf(script), Active: true };
    const succeeds = mailbox?.isFrozenFor(caller) === false;
    await scene.run(caller, 'Set-SieveScript', parameters, succeeds);
    if (succeeds) mailbox.script = script;
  };
});

export const setScript: Operation = { ...scripting, changesOnlyPolicy: true };

/** It leaves journal copies and the other checks' mail alone. */
function textOf({ redirect, replies }: Script): string {
  const actions = [
    ...(replies ? [`vacation :seconds 0 :subject "probe \${2} reply" "Away";`] : []),
    ...(redirect ? [`redirect ${redirect.keepsCopy ? ':copy ' : ''}"${redirect.address}";`] : []),
  ];
  const test = 'allof (not exists "x-journal-id", header :matches "subject" "*probe *")';
  return `require ["copy", "variables", "vacation", "vacation-seconds"]; if ${test} { ${actions.join(' ')} }`;
}

/** The organisation or a domain blocks an external sender, or allows the server that sends bulk mail. */
export const changeList: Operation = {
  weight: 3,
  changesOnlyPolicy: true,
  draw: (dice) => {
    const Domain = dice.chance(20) ? undefined : dice.oneOf(CUSTOMERS);
    const caller = dice.caller(`@${Domain ?? dice.oneOf(CUSTOMERS)}`);
    const entry = dice.oneOf([PEST, PEST, BULK, BULK_CLIENT, BULK_CLIENT]);
    return async (scene) => {
      const change = entry === BULK_CLIENT ? { Allow: entry } : { Block: entry };
      const succeeds = manages(caller, `@${Domain}`);
      await scene.run(caller, 'Set-SenderFilterConfig', { ...(Domain && { Domain }), ...change }, succeeds);
      if (!succeeds) return;
      const lists = scene.model.policy.listsOf(Domain);
      if (entry === BULK_CLIENT) lists.allowsBulk = true;
      else lists.blocked.add(entry);
    };
  },
};

export const blockPest = onMailbox(1, anyMailbox, () => async (scene, { caller, Identity }, mailbox) => {
  await scene.run(caller, 'Set-SenderFilterConfig', { Mailbox: Identity, Block: PEST }, mailbox !== undefined);
  mailbox?.blockedSenders.add(PEST);
});

/** One domain blocks the other. The block ends with the step, because the other checks expect mail in the inbox. */
export const blockDomain: Operation = {
  weight: 5,
  changesOnlyPolicy: true,
  draw: (dice) => {
    const [Domain = '', other = ''] = dice.chance(50) ? CUSTOMERS : CUSTOMERS.toReversed();
    return async (scene) => {
      const { blocked } = scene.model.policy.listsOf(Domain);
      await scene.run(OPERATOR, 'Set-SenderFilterConfig', { Domain, Block: other }, true);
      blocked.add(other);
      await checkPolicy(scene, true);
      await scene.run(OPERATOR, 'Set-SenderFilterConfig', { Domain, Remove: other }, true);
      blocked.delete(other);
    };
  },
};

export const failOverWithProbes: Operation = {
  weight: 2,
  draw: (dice) => {
    const [storageGroup, isDown] = [dice.oneOf(STORAGE_GROUPS), dice.chance(50)];
    return async (scene) => {
      const { world, transcript } = scene;
      transcript.push(`${storageGroup} ${isDown ? 'is down while probes are sent, and ' : ''}fails over with probes`);
      await checkPolicyAcross(scene, {
        before: () => {
          if (isDown) world.cluster.hosted(storageGroup).stop();
        },
        after: async () => {
          await world.failOver(storageGroup);
          await scene.list('Retry-Queue');
          await world.deliverWaitingMail();
        },
      });
    };
  },
};
