/** MoveItems ([MS-ASCMD] 2.2.1.12). The device learns of the changes in both folders by its next Sync. */
import { isProblem } from '../../base/problem.ts';
import { type Command, type CommandContext, commonStatus, StatusError } from '../core/command.ts';
import { type CollectionEntry, type FolderEntry, type Hierarchy, readHierarchy } from '../folders/hierarchy.ts';
import { mailLimits } from '../mail/limits.ts';
import { MailFolder } from '../mail/mail-folder.ts';
import { ObjectFolder } from '../objects/object-folder.ts';
import { sourceOf } from '../sync/sources.ts';
import { childrenOf, element, textOf, value } from '../wbxml/element.ts';

const STATUS = { source: 1, target: 2, moved: 3, same: 4, failed: 5, recipientCache: 105 };
const MAX_ID_CHARACTERS = 64;

interface Move {
  readonly id: string;
  readonly sourceId: string;
  readonly targetId: string;
}

export const moveItems: Command = {
  name: 'MoveItems',
  writes: true,
  async run(request, context) {
    const moves = childrenOf(request, 'Move:Move').map((move) => ({
      id: textOf(move, 'Move:SrcMsgId') ?? '',
      sourceId: textOf(move, 'Move:SrcFldId') ?? '',
      targetId: textOf(move, 'Move:DstFldId') ?? '',
    }));
    if (
      moves.length === 0 ||
      moves.length > mailLimits.moves ||
      moves.some(({ id }) => !id || id.length > MAX_ID_CHARACTERS)
    )
      throw new StatusError(commonStatus.invalidXml, 'Cannot move the items: an id is invalid, or they are too many.');
    const hierarchy = await readHierarchy(context);
    // An item that has left its folder gets status 1, unless an earlier attempt of this request has moved it.
    const statuses = await context.remember('statuses', () =>
      Array.fromAsync(moves, (move, index) =>
        moves.findIndex(({ id }) => id === move.id) < index ? STATUS.failed : statusOf(context, hierarchy, move),
      ),
    );
    const responses = await Array.fromAsync(moves, async (move, index) => {
      const planned = statuses[index];
      const [source, target] = [hierarchy.get(move.sourceId), hierarchy.get(move.targetId)];
      const isDue = planned === STATUS.moved;
      const newId =
        isDue && source && target ? await moveItem(context, source, target, move.id).catch(ifRefused) : undefined;
      const status = isDue && newId === undefined ? await statusOfFailure(context, hierarchy, move) : planned;
      return element(
        'Move:Response',
        value('Move:SrcMsgId', move.id),
        value('Move:Status', status),
        value('Move:DstMsgId', newId),
      );
    });
    return element('Move:MoveItems', responses);
  },
};

async function statusOf(
  context: CommandContext,
  hierarchy: Hierarchy,
  { id, sourceId, targetId }: Move,
): Promise<number> {
  const [source, target] = [hierarchy.get(sourceId), hierarchy.get(targetId)];
  await context.account.slice.step();
  if (targetId === 'RI') return STATUS.recipientCache;
  if (source === undefined) return STATUS.source;
  if (target?.itemClass !== source.itemClass || (target.itemClass === 'Email' && !target.folder)) return STATUS.target;
  if (source === target) return STATUS.same;
  return (await sourceOf(context, source).find(id, {})) ? STATUS.moved : STATUS.source;
}

/** The item may have left since the plan, for example by a request that the device has given up and sent again. */
async function statusOfFailure(context: CommandContext, hierarchy: Hierarchy, move: Move): Promise<number> {
  const status = await statusOf(context, hierarchy, move);
  return status === STATUS.moved ? STATUS.failed : status;
}

/** Returns the new ServerId. It can be repeated. */
async function moveItem(context: CommandContext, source: FolderEntry, target: FolderEntry, id: string) {
  await context.account.slice.step();
  if (source.itemClass !== 'Email')
    return target.itemClass === 'Email' ? undefined : await moveObject(context, source, target, id);
  if (source.folder === undefined || target.itemClass !== 'Email' || target.folder === undefined) return undefined;
  const [from, to] = [new MailFolder(context, source.folder), new MailFolder(context, target.folder)];
  const [email, newId] = [await from.find(id), to.serverIdOf(from.emailIdOf(id))];
  if (email !== undefined) await from.move(email, target.folder);
  return email !== undefined || (await to.find(newId)) ? newId : undefined;
}

/**
 * The object gets a name that derives from the request, so it replaces no other, and a retry finds it. A failover can
 * leave it in both folders, and the device may then send a new request. So an identical object is replaced instead.
 */
async function moveObject(context: CommandContext, source: CollectionEntry, target: CollectionEntry, id: string) {
  const [from, to] = [new ObjectFolder(context, source), new ObjectFolder(context, target)];
  const item = await from.find(id);
  const twin = item && (await to.index())?.withUid(item.entry.uid);
  const extension = source.itemClass === 'Contacts' ? 'vcf' : 'ics';
  const name = twin?.name ?? `${context.once(`name ${id}`).id.toString('hex', 0, 16)}.${extension}`;
  const destination = { collection: to.collection, name, mayOverwrite: 'identical' } as const;
  if (item) await context.dav('move', { collection: from.collection, name: item.entry.name, to: destination }, id);
  return (await to.named(name))?.id;
}

function ifRefused(error: unknown): undefined {
  if (!(error instanceof StatusError) && (!isProblem(error) || error.temporary)) throw error;
}
