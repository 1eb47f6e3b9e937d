/** Backups, the loss of mail, and Restore-Mailbox, which brings the mail of the same GUID unless told otherwise. */
import { present } from '../../../src/base/assert.ts';
import { FLAG_DELETED } from '../../../src/mail/flags.ts';
import { UidSet } from '../../../src/mail/uid-set.ts';
import type { Operation, Step } from '../dice.ts';
import { OPERATOR } from '../world/names.ts';

export const backUp: Operation = {
  weight: 3,
  draw: (dice) => {
    const folder = `/backup-${dice.serial()}`;
    return async ({ world, model, transcript }) => {
      transcript.push(`Each storage group is backed up into its own folder under ${folder}`);
      for (const [index, { name, log }] of world.groups.entries()) {
        const mailboxes = [...model.mailboxes, ...model.removedMailboxes].filter(
          ({ storageGroup }) => storageGroup === name,
        );
        const contents = mailboxes.map((mailbox) => ({
          mailbox,
          addresses: mailbox.isLive ? mailbox.addresses : [],
          mail: [...mailbox.mail],
          objects: [...mailbox.objects],
        }));
        world.cluster.backups.set(`${folder}/${index + 1}`, log);
        model.backups.set(`${folder}/${index + 1}`, contents);
      }
    };
  },
};

export const emptyInbox: Operation = {
  weight: 3,
  draw: (dice, model) => {
    const address = dice.recipient(
      model.mailboxes.filter(({ workingPassword }) => workingPassword !== undefined),
    )?.address;
    return address === undefined ? undefined : emptyInboxOf(address);
  },
};

export function emptyInboxOf(address: string): Step {
  return async (scene) => {
    const user = scene.model.ownerOf(address);
    if (user?.workingPassword === undefined) return;
    scene.transcript.push(`${address}> STORE 1:* +FLAGS \\Deleted, EXPUNGE`);
    const account = await scene.open(user);
    const inbox = present(account.findFolder('INBOX', 'te'), 'The owner has all rights');
    const all = UidSet.of([...account.store.uids(inbox.id)]);
    await scene.world.finish(account.changeFlags(inbox, all, { operation: 'add', flags: FLAG_DELETED, keywords: [] }));
    await scene.world.finish(account.expunge(inbox));
    user.loseMail();
  };
}

export const restore: Operation = {
  weight: 10,
  draw: (dice, model) => {
    const [Path, backup] = dice.anyOf([...model.backups].flatMap((entry) => entry[1].map(() => entry))) ?? [];
    if (Path === undefined || backup === undefined) return undefined;
    const changed = backup.filter(({ mailbox, addresses: [address = ''] }) => model.ownerOf(address) !== mailbox);
    const drawn = dice.anyOf(changed) ?? dice.oneOf(backup);
    const Identity = (dice.chance(60) ? dice.anyOf(drawn.addresses) : undefined) ?? drawn.mailbox.label;
    const SourceMailbox = dice.chance(20) ? dice.anyOf(dice.oneOf(backup).addresses) : undefined;
    return async (scene) => {
      const target = scene.model.find(OPERATOR, Identity, 'mailbox');
      const source = scene.model.backups
        .get(Path)
        ?.find(({ mailbox, addresses }) => (SourceMailbox ? addresses.includes(SourceMailbox) : mailbox === target));
      const parameters = { Identity, Path, ...(SourceMailbox && { SourceMailbox }) };
      await scene.run(OPERATOR, 'Restore-Mailbox', parameters, target !== undefined && source !== undefined);
      for (const subject of source?.mail ?? []) target?.mail.add(subject);
      for (const name of source?.objects ?? []) target?.objects.add(name);
    };
  },
};
