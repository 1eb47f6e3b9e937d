/** A JMAP upload stays with its mailbox until it expires, and never passes to the next owner of an address. */
import { TEMPORARY } from '../../../src/store/limits.ts';
import type { Recipient } from '../model.ts';
import { Mismatch, type Scene } from '../scene.ts';
import { anyMailbox, onMailbox } from './account.ts';

export const upload = onMailbox(1, anyMailbox, (dice) => {
  const uploadId = String(dice.serial()).padStart(32, '0');
  return async (scene, _names, mailbox) => {
    if (mailbox === undefined) return;
    const { temporary, owner } = placeOf(scene, mailbox);
    scene.transcript.push(`${mailbox.address} uploads a file`);
    await temporary.extendUpload({ ...owner, uploadId }, 0, Buffer.from('file'));
    mailbox.uploads.set(uploadId, scene.world.clock.wallMs() + TEMPORARY.lifetimeMs);
  };
});

export function checkUploads(scene: Scene): void {
  const { model, world } = scene;
  for (const uploadId of model.recipients.flatMap(({ uploads }) => [...uploads.keys()]))
    for (const mailbox of model.mailboxes) {
      const { temporary, owner } = placeOf(scene, mailbox);
      const isExpected = (mailbox.uploads.get(uploadId) ?? 0) > world.clock.wallMs();
      if ((temporary.upload({ ...owner, uploadId }) !== undefined) !== isExpected)
        throw new Mismatch('listing', `${mailbox.label} ${isExpected ? 'lacks' : 'has'} the upload ${uploadId}`);
    }
}

function placeOf({ world }: Scene, { storageGroup, address }: Recipient) {
  const { store } = world.cluster.hosted(storageGroup);
  const { id: mailboxId = 0, guid: userGuid = '' } = store.mailboxByAddress(address) ?? {};
  return { temporary: store.temporary, owner: { mailboxId, userGuid } };
}
