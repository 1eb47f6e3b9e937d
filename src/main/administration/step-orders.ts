/**
 * What a host does with its own copies and mailboxes that may take hours: it tells how far it is. The same orders are
 * carried out for a command that was given here and for one that another host carries out.
 */
import type { HostMethod } from '../../admin/context.ts';
import { Problem } from '../../base/problem.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { type DrillWish, runDrill } from '../drill/run-drill.ts';
import type { CopyMoveOrder } from '../host/copy-move.ts';
import type { CopyMoves } from '../host/copy-moves.ts';
import { type BackupOrder, type BackupParts, backUpCopy } from './backup-orders.ts';
import type { MailboxExportOrder, MailboxImportOrder, MailboxImports } from './import-orders.ts';
import type { MailboxMoves, MoveOrder } from './mailbox-moves.ts';
import type { MailboxRestoreOrder, MailboxRestores } from './restore-orders.ts';

const stepMethods = [
  'update-copy',
  'back-up-copy',
  'optimize-copy',
  'restore-mailbox',
  'import-mailbox',
  'export-mailbox',
  'move-mailbox',
  'run-drill',
  'move-copy',
] as const satisfies readonly HostMethod[];
export type StepMethod = (typeof stepMethods)[number];

export function isStepMethod(method: HostMethod): method is StepMethod {
  return (stepMethods as readonly HostMethod[]).includes(method);
}

export type StepOrders = Readonly<
  Record<StepMethod, (order: object, onProgress: (line: string) => void) => Promise<unknown>>
>;

export interface CopyQuestion {
  readonly storageGroup: string;
  /** Absent: this host's first one. */
  readonly copy?: string;
}

interface UpdateOrder extends CopyQuestion {
  readonly deleteExistingFiles: boolean;
  readonly manualResume: boolean;
  readonly maxBytesPerSecond: number | null;
  /** Absent from a host of an earlier version. */
  readonly network?: string | null;
}

interface Parts extends BackupParts {
  readonly copyMoves: CopyMoves;
  readonly mailboxRestores: MailboxRestores;
  readonly mailboxImports: MailboxImports;
  readonly mailboxMoves: MailboxMoves;
  /** Problem('NoQuorum') */
  readRegister(): Promise<RegisterDocument>;
  resume(storageGroup: string, copy: string): Promise<unknown>;
}

export function stepOrders(parts: Parts): StepOrders {
  const { copies, mailboxRestores, mailboxImports, mailboxMoves } = parts;
  return {
    'update-copy': (order, onProgress) => updateCopy(parts, order as UpdateOrder, onProgress),
    'back-up-copy': (order, onProgress) => backUpCopy(parts, order as BackupOrder, onProgress),
    'optimize-copy': async (order, onProgress) => {
      const { storageGroup, copy } = order as CopyQuestion;
      return copies.remote(storageGroup, copy).defragment(onProgress);
    },
    'restore-mailbox': (order, onProgress) => mailboxRestores.run(order as MailboxRestoreOrder, onProgress),
    'import-mailbox': (order, onProgress) => mailboxImports.run(order as MailboxImportOrder, onProgress),
    'export-mailbox': (order, onProgress) => mailboxImports.export(order as MailboxExportOrder, onProgress),
    'move-copy': (order, onProgress) => parts.copyMoves.run(order as CopyMoveOrder, onProgress),
    'move-mailbox': (order, onProgress) => mailboxMoves.run(order as MoveOrder, onProgress),
    'run-drill': (order, onProgress) => runDrill(parts.config, order as DrillWish, onProgress),
  };
}

async function updateCopy(parts: Parts, order: UpdateOrder, onProgress: (line: string) => void): Promise<unknown> {
  const { config, copies } = parts;
  const { storageGroup, deleteExistingFiles, manualResume, copy: own = config.host } = order;
  const { storageGroups, version } = await parts.readRegister();
  const group = member(storageGroups, storageGroup);
  const source = group?.active ?? null;
  const refused = (state: string): Problem =>
    new Problem('CannotSeed', `Cannot seed the copy of ${storageGroup} on ${own}: ${state}`);
  if (group === undefined || source === null || source === own)
    throw refused('no other copy is active. Bring the active copy back first.');
  const isInUse = member(group.suspended, own) === undefined && copies.view(storageGroup, own)?.failedMessage === null;
  if (isInUse && !deleteExistingFiles)
    throw refused('it is in use. Suspend it first with Suspend-StorageGroupCopy, or give -DeleteExistingFiles.');
  const { maxBytesPerSecond, network = null } = order;
  const copy = await copies.whenOpen(storageGroup, version, own);
  await copy.seed({ source, maxBytesPerSecond, keepLog: false, network }, onProgress);
  if (!manualResume) await parts.resume(storageGroup, own);
  return {};
}
