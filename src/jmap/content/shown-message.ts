/**
 * A message as JMAP shows it: with the parts inside each winmail.dat in its place (mail/outlook/tnef/unpacked-view.ts).
 * Other mail is shown as it is stored.
 */
import { BoundedMap } from '../../base/bounded-map.ts';
import { asBuffer } from '../../base/bytes.ts';
import type { Cancel } from '../../base/clock.ts';
import { type Pieces, piecesOf, wholeOf } from '../../base/pieces.ts';
import { isProblem } from '../../base/problem.ts';
import { leavesOf } from '../../mail/message/body-parts.ts';
import type { MessageStructure, Part } from '../../mail/message/mime.ts';
import { hasTnefPart } from '../../mail/outlook/tnef/tnef-part.ts';
import { type UnpackedView, unpackedView } from '../../mail/outlook/tnef/unpacked-view.ts';
import type { MailStore } from '../../store/mail-store.ts';
import type { AccountContext } from '../core/method.ts';
import { unpackLimits } from './limits.ts';

export interface ShownMessage {
  readonly blobId: string;
  readonly bytes: Pieces;
  readonly root: Part;
  /** The part ids of the leaves, in order. Undefined if they are simply numbered from 1. */
  readonly partIds?: readonly string[];
}

interface Cached {
  readonly view: UnpackedView;
  readonly cancelExpiry: Cancel;
}

/** Unpacked messages are cached, because a client requests the body and then each picture and file separately. */
const caches = new WeakMap<MailStore, BoundedMap<string, Cached>>();

/** Throws the Problems of `bytes.read`. */
export async function shownMessage(
  context: AccountContext,
  blobId: string,
  bytes: Pieces,
  structure: MessageStructure,
): Promise<ShownMessage> {
  const view = hasTnefPart(structure.root) ? await cachedView(context, blobId, bytes, structure) : undefined;
  if (view === undefined) return { blobId, bytes, root: structure.root };
  const added = piecesOf(asBuffer(view.addedBytes));
  // A part lies either in the stored bytes or in the added ones, so no read spans both.
  const read: Pieces['read'] = (offset, length, memory) =>
    offset < bytes.sizeBytes ? bytes.read(offset, length, memory) : added.read(offset - bytes.sizeBytes, length);
  return {
    blobId,
    bytes: { sizeBytes: bytes.sizeBytes + added.sizeBytes, read },
    root: view.root,
    partIds: view.partIds,
  };
}

export function partIdsOf({ root, partIds }: ShownMessage): ReadonlyMap<Part, string> {
  return new Map(leavesOf(root).map((part, index) => [part, partIds?.[index] ?? String(index + 1)]));
}

async function cachedView(context: AccountContext, blobId: string, bytes: Pieces, structure: MessageStructure) {
  const { store, mailbox, ports } = context;
  const cache: BoundedMap<string, Cached> =
    caches.get(store) ??
    new BoundedMap(unpackLimits.cacheBytes, {
      weightOf: ({ view }) => view.addedBytes.length + view.partIds.length * unpackLimits.partBytes,
      onEvict: (_key, { cancelExpiry }) => cancelExpiry(),
    });
  caches.set(store, cache);
  const key = `${mailbox.id} ${blobId}`;
  const known = cache.get(key)?.view;
  const view = known ?? (await unpack(context, bytes, structure));
  if (view !== undefined && !cache.has(key))
    cache.set(key, { view, cancelExpiry: ports.clock.after(unpackLimits.cacheMs, () => cache.delete(key)) });
  return view;
}

/** Undefined if the worker thread fails. It has logged the reason, and the message is then shown as it is stored. */
async function unpack({ account, ports }: AccountContext, bytes: Pieces, structure: MessageStructure) {
  const { slice, mailboxId } = account;
  if (ports.unpacker === undefined) return unpackedView(await wholeOf(bytes, slice.step), structure);
  if (bytes.sizeBytes <= unpackLimits.inPlaceBytes) {
    // A few kilobytes of compressed rich text can become a megabyte of HTML, so only the other thread formats it.
    let hasRichText = false;
    const view = unpackedView(await wholeOf(bytes, slice.step), structure, () => {
      hasRichText = true;
      return false;
    });
    if (!hasRichText) return view;
  }
  const read: Pieces['read'] = (...range) => slice.step().then(() => bytes.read(...range));
  try {
    return await ports.unpacker({ mailboxId, structure, message: { sizeBytes: bytes.sizeBytes, read } });
  } catch (error) {
    if (isProblem(error, 'SearchFailed')) return undefined;
    throw error;
  }
}
