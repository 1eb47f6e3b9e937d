/**
 * Keeps the blob ids of a draft's parts valid after the draft is gone. Clients read these ids once, and use them for
 * every later version. A new email therefore notes where it has put the parts that it took from another one. The notes
 * are among the mailbox's temporary results, so they survive a failover and a move, and last for a day.
 */
import { sha256 } from '../../base/checksum.ts';
import { ownValue } from '../core/json.ts';
import type { AccountContext } from '../core/method.ts';
import type { DraftPart } from '../mime/draft.ts';

/** Maps the blob id of an email, or of one of its parts, to the blob id of a newer part with the same content. */
type Successors = Readonly<Record<string, string>>;

const emailBlobIdOf = (blobId: string): string => blobId.split('_', 1)[0] ?? '';
const keyOf = (blobId: string): string => sha256(Buffer.from(`parts ${emailBlobIdOf(blobId)}`)).toString('hex', 0, 16);

/** `blobId` is that of the email that was written from `root`. */
export async function noteSuccessors(context: AccountContext, root: DraftPart, blobId: string): Promise<void> {
  const { store, mailbox } = context;
  const pairs = leafBodies(root).flatMap((body, index) =>
    'blobId' in body && body.blobId.startsWith('B') ? [[body.blobId, `${blobId}_${index + 1}`] as const] : [],
  );
  for (const [source, added] of Map.groupBy(pairs, ([given]) => emailBlobIdOf(given))) {
    const successors = { ...successorsOf(context, source), ...Object.fromEntries(added) };
    await store.temporary.storeResult(mailbox.id, keyOf(source), JSON.stringify(successors));
  }
}

export function successorOf(context: AccountContext, blobId: string): string | undefined {
  return ownValue(successorsOf(context, blobId), blobId);
}

function successorsOf({ store, mailbox }: AccountContext, blobId: string): Successors {
  return JSON.parse(store.temporary.result(mailbox.id, keyOf(blobId)) ?? '{}') as Successors;
}

/** In the order of the part ids. */
function leafBodies({ body }: DraftPart): DraftPart['body'][] {
  return 'parts' in body ? body.parts.flatMap(leafBodies) : [body];
}
