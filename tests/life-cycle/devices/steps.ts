/**
 * The steps of the device model. A step draws its arguments from its own seed when it runs, and does nothing if it
 * finds no subject, so a sequence can be shrunk by leaving steps out.
 */

import { execute } from '../../../src/admin/registry.ts';
import { type Random, SeededRandom } from '../../../src/base/random.ts';
import { OPERATOR, STORAGE_GROUPS } from '../world/names.ts';
import { drawDetail, FILTERS, LEAP_MS, labelOf, OBJECT_CLASSES, shown } from './items.ts';
import { isFolderLabel } from './ledger.ts';
import { byLabel, readMailbox } from './mailbox.ts';
import { type Act, otherChanges } from './other-clients.ts';
import type { Phone } from './phone.ts';
import { checkQuietPoint } from './quiet-point.ts';
import { oneOf, type Stage, USER } from './stage.ts';

export interface Step {
  readonly kind: keyof typeof actions;
  readonly seed: number;
}

type Action = (stage: Stage, random: Random, phone: Phone) => unknown;

const STEPS = 30;
const BACKUP = '/backup';

function editItem(stage: Stage, random: Random, phone: Phone): void {
  const folders = [...phone.folders.values()];
  const held = folders.flatMap((folder) => Array.from(folder.copies.values(), (copy) => ({ folder, copy })));
  const unacknowledged = held.filter(({ folder, copy }) => folder.hasCommand(copy));
  const drawn = oneOf(random, unacknowledged.length > 0 && random.below(2) === 0 ? unacknowledged : held);
  if (drawn === undefined) return;
  const [{ folder, copy }, kind] = [drawn, oneOf(random, ['first', 'first', 'second', 'second', 'delete', 'move'])];
  const [{ itemClass }, label, name] = [folder, labelOf(copy.fields['title']), phone.device.id];
  if (kind === 'delete' || kind === 'move') {
    const targets = folders.filter((each) => each.itemClass === itemClass && each !== folder);
    const target = kind === 'move' && !folder.hasCommand(copy) ? oneOf(random, targets) : undefined;
    if (folder.isAdding(copy) || (kind === 'move' && (target === undefined || phone.hasErrands))) return;
    stage.note(`${name}: moves ${label} to ${target?.name ?? 'nowhere'}`);
    return target ? phone.move(copy, folder, target) : folder.delete(copy);
  }
  const mark = kind === 'first' ? 'read' : 'flagged';
  const edited =
    itemClass === 'Email'
      ? { [mark]: String(1 - Number(copy.fields[mark])) }
      : kind === 'first'
        ? { title: stage.title(label) }
        : { detail: drawDetail(itemClass, random, stage.world.clock.wallMs()) };
  stage.note(`${name}: edits ${label} ${shown(edited)}`);
  folder.change(copy, edited);
}

function addItem(stage: Stage, random: Random, { folders, device }: Phone): void {
  const folder = oneOf(
    random,
    [...folders.values()].filter(({ itemClass }) => itemClass !== 'Email'),
  );
  if (folder === undefined || folder.itemClass === 'Email') return;
  const fields = { title: stage.title('o'), detail: drawDetail(folder.itemClass, random, stage.world.clock.wallMs()) };
  stage.note(`${device.id}: adds ${shown(fields)} to ${folder.name}`);
  folder.add(fields);
}

function editFolder(stage: Stage, random: Random, phone: Phone): void {
  if (phone.hasErrands) return;
  const all = [...phone.folders.values()];
  const folder =
    random.below(3) > 0
      ? oneOf(
          random,
          all.filter(({ label }) => isFolderLabel(label)),
        )
      : undefined;
  if (folder !== undefined && random.below(3) === 0) return phone.deleteFolder(folder);
  const itemClass = folder?.itemClass ?? oneOf(random, ['Email', 'Email', ...OBJECT_CLASSES] as const);
  const below = folder ? phone.subtreeOf(folder) : [];
  const parents = all.filter((each) => itemClass === 'Email' && each.itemClass === itemClass && !below.includes(each));
  const [title, parent] = [stage.title(folder?.label ?? 'f'), oneOf(random, [undefined, ...parents.slice(-3)])];
  if (folder === undefined) phone.createFolder(itemClass, title, parent);
  else phone.placeFolder(folder, title, parent);
}

function send(stage: Stage, _random: Random, phone: Phone): void {
  const label = stage.title('s');
  stage.sent.add(label);
  stage.isMailUnderWay = true;
  phone.send(label, USER);
}

/** Gives the phone something to ask for. */
function use(stage: Stage, random: Random, phone: Phone): void {
  const refresh: Action = () => phone.refresh();
  const uses = [editItem, editItem, editItem, editItem, addItem, addItem, editFolder, send, refresh, refresh];
  for (let count = 1 + random.below(2); count > 0; count--) oneOf(random, uses)(stage, random, phone);
}

async function prepareOtherChange(stage: Stage, random: Random): Promise<Act | undefined> {
  const { changeMail, changeObject } = otherChanges;
  const change = oneOf(random, [...Object.values(otherChanges), changeMail, changeMail, changeObject, changeObject]);
  return await stage.world.finish(change(stage, random));
}

/** The response is lost, or the request is. Sometimes the user goes on before the phone tries again. */
async function lose(stage: Stage, random: Random, phone: Phone): Promise<void> {
  use(stage, random, phone);
  await stage.work(phone, random.below(3) >> 1);
  const [exchange, arrives] = [phone.next(), random.below(4) > 0];
  if (exchange === undefined) return;
  if (arrives) await stage.world.finish(stage.transmit(phone, exchange));
  stage.note(`${phone.device.id}: the ${arrives ? 'response' : 'request'} is lost`);
  if (random.below(2) === 0) oneOf(random, [editItem, editItem, addItem])(stage, random, phone);
  if (random.below(2) === 0) await stage.work(phone);
}

async function moveMailbox(stage: Stage): Promise<void> {
  const TargetDatabase = STORAGE_GROUPS.find((name) => name !== stage.group.name);
  stage.note(`The mailbox moves to ${TargetDatabase}`);
  const parameters = { Identity: [USER], TargetDatabase, Force: true };
  stage.world.cluster.caller = { name: OPERATOR, domains: undefined };
  const run = () => execute(stage.world.cluster, { command: 'Move-Mailbox', parameters }, 'Server Administrator');
  // A failover may end the command, whose message says to run it again.
  await run().catch((error: unknown) => (/again/.test(String(error)) ? run() : Promise.reject(error)));
  stage.keptRecords = stage.group.log.length;
}

/**
 * The commits stall in the middle of a request, and a second one begins: the same again, another phone's, another
 * client's, or the mailbox's move. Then the commits resume, or a copy with some of the stalled records takes over.
 */
async function overlap(stage: Stage, random: Random, phone: Phone): Promise<void> {
  const { world, group, phones } = stage;
  const rival = oneOf(random, ['nothing', 'repeat', 'repeat', 'phone', 'client', 'client', 'move'] as const);
  const other = oneOf(
    random,
    phones.filter((each) => each !== phone),
  );
  const change = rival === 'client' ? await prepareOtherChange(stage, random) : undefined;
  use(stage, random, phone);
  if (rival === 'phone') use(stage, random, other);
  const [exchange, { journal }, leave] = [phone.next(), group, new AbortController()];
  if (exchange === undefined) return await world.finish(change?.() ?? Promise.resolve());
  journal.promptRecords = random.below(4);
  stage.note(`The commits stall after ${journal.promptRecords} records`);
  const first = stage.transmit(phone, exchange, leave.signal);
  const works: Promise<unknown>[] = [rival === 'repeat' ? first.catch(() => undefined) : first.then(exchange.accept)];
  const ended = [Promise.allSettled(works)];
  await world.pass(0);
  await world.pass(1_000);
  if (rival === 'repeat' && random.below(2) === 0) leave.abort();
  if (rival === 'repeat' && random.below(2) === 0) editItem(stage, random, phone);
  const sender = rival === 'repeat' ? phone : rival === 'phone' ? other : undefined;
  const second = sender?.next();
  if (sender && second) works.push(stage.transmit(sender, second).then(second.accept));
  works.push(rival === 'move' ? moveMailbox(stage) : (change?.() ?? Promise.resolve()));
  ended.push(Promise.allSettled(works));
  await world.pass(0);
  if (rival === 'nothing' || random.below(2) === 0) {
    const lost = random.below(1 + journal.records.filter(({ lsn }) => lsn > journal.committedLsn).length);
    stage.note(`${group.name} fails over, without ${lost} records that were not committed`);
    if (lost > 0) group.loseLastRecords(lost);
    stage.isMailUnderWay = true;
    await world.failOver(group.name);
  } else {
    journal.promptRecords = Infinity;
    journal.commit();
  }
  await world.finish(Promise.all(ended));
  await Promise.all(works);
}

/** What has been acknowledged so far may be lost, so it is checked only if all was quiet. */
async function acceptLoss(stage: Stage): Promise<void> {
  await stage.world.deliverWaitingMail();
  stage.sent.clear();
  const listings = await stage.world.finish(readMailbox(stage));
  const hidden = listings.flatMap(({ items }) => items).filter(({ isDeleted }) => isDeleted);
  stage.ledger.startAgain(
    byLabel(listings),
    hidden.map(({ fields }) => labelOf(fields['title'])),
  );
}

async function setBack(stage: Stage, records: number, isRestored: boolean): Promise<void> {
  const { group, keptRecords } = stage;
  const kept = Math.max(keptRecords, records);
  stage.note(
    `${group.name} ${isRestored ? 'is restored' : 'fails over'}, and loses ${group.log.length - kept} records`,
  );
  await stage.world.finish(group.setBack(kept, isRestored));
  await acceptLoss(stage);
}

const actions = {
  async change(stage, random) {
    await stage.world.finish((await prepareOtherChange(stage, random))?.() ?? Promise.resolve());
  },
  use,
  async sync(stage, random, phone) {
    use(stage, random, phone);
    await stage.work(phone, oneOf(random, [1, 2, Infinity]));
  },
  lose,
  overlap,
  filter(stage, random, { habits, folders }) {
    const itemClass = oneOf(random, ['Email', 'Calendar', 'Tasks'] as const);
    habits.filters[itemClass] = oneOf<number>(random, FILTERS[itemClass]);
    stage.note(`${habits.name}: sets the filter of ${itemClass} to ${habits.filters[itemClass]}`);
    for (const folder of folders.values()) folder.isDue ||= folder.itemClass === itemClass;
  },
  async wait(stage) {
    stage.note('Two days pass');
    await stage.world.pass(LEAP_MS);
    await stage.world.pass(1_000);
    await stage.world.pass(1_000);
  },
  async failOver(stage) {
    stage.note(`${stage.group.name} fails over`);
    stage.isMailUnderWay = true;
    await stage.world.failOver(stage.group.name);
  },
  move: (stage) => stage.world.finish(moveMailbox(stage)),
  loseRecords: (stage, random) => setBack(stage, stage.group.log.length - 1 - random.below(6) ** 2, false),
  restoreGroup: (stage, random) => setBack(stage, random.below(stage.group.log.length), true),
  /** From a backup of a random time. */
  async restoreMailbox(stage, random) {
    const { group, keptRecords, world } = stage;
    world.cluster.backups.set(
      BACKUP,
      group.log.slice(0, keptRecords + random.below(group.log.length - keptRecords + 1)),
    );
    await checkQuietPoint(stage);
    await stage.run('Restore-Mailbox', { Identity: USER, Path: BACKUP });
    await acceptLoss(stage);
  },
  quiet: checkQuietPoint,
} satisfies Record<string, Action>;

const WEIGHTS: Record<Step['kind'], number> = {
  change: 16,
  use: 4,
  sync: 10,
  lose: 12,
  overlap: 8,
  filter: 2,
  wait: 2,
  quiet: 2,
  failOver: 1,
  move: 1,
  loseRecords: 1,
  restoreGroup: 1,
  restoreMailbox: 1,
};

/** Each sequence leaves some kinds out and favours others, so that rare combinations come up. */
export function drawSteps(seed: number): Step[] {
  const random = new SeededRandom(seed);
  const urn = Object.entries(WEIGHTS).flatMap(([kind, weight]) =>
    Array<Step['kind']>(weight * oneOf(random, [weight > 2 ? 1 : 0, 0, 1, 1, 2])).fill(kind as Step['kind']),
  );
  const drawn = Array.from({ length: STEPS }, () => oneOf(random, [...urn, 'sync'] as const));
  const kinds = [...Array<Step['kind']>(8).fill('change'), 'quiet' as const, ...drawn];
  return kinds.map((kind) => ({ kind, seed: random.below(2 ** 30) }));
}

export async function perform(stage: Stage, { kind, seed }: Step): Promise<void> {
  const random = new SeededRandom(seed);
  // Most faults need several steps of the same phone.
  await actions[kind](stage, random, oneOf(random, [...stage.phones, ...stage.phones.slice(0, 1)]));
}
