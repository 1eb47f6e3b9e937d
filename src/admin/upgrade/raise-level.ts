/** Raises the format level, for Set-ClusterVersion and for the service's automatic lift and finish. */
import { HIGHEST_LEVEL } from '../../base/format-levels.ts';
import { formatLevelOf } from '../../cluster/register/format-level.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { raiseFormatLevel } from '../../cluster/register/upgrade.ts';
import type { AdminContext } from '../context.ts';

interface Terms {
  /** Dead hosts, whose version is unknown. */
  readonly without?: readonly string[];
  /** Decided on the same document as the rise. */
  readonly unless?: (document: RegisterDocument) => boolean;
}

/** The caller has found no host behind. Returns whether this call raised the level, and reports what that changed. */
export async function raiseLevel(context: AdminContext, { without, unless }: Terms = {}): Promise<boolean> {
  let notes: readonly string[] = [];
  await context.changeRegister((document) => {
    // A second attempt may find the first one decided, because another host has completed it. The notes still hold.
    if (formatLevelOf(document) >= HIGHEST_LEVEL) return undefined;
    const raised = unless?.(document) === true ? undefined : raiseFormatLevel(document, without);
    notes = raised === undefined ? [] : notesOn(document, raised);
    return raised;
  });
  if (notes.length === 0) return false;
  for (const note of notes) context.reportProgress(note);
  return true;
}

function notesOn(before: RegisterDocument, { transport }: RegisterDocument): readonly string[] {
  const { recipientsPerHour, recipientsPerDay } = transport?.sendingLimits ?? {};
  const notes = [
    `The cluster writes at format level ${HIGHEST_LEVEL} from now on`,
    before.keepsWitnessLogs === undefined && 'The witness log is on. Set-Cluster -WitnessLog:false turns it off',
    before.transport?.sendingLimits === undefined &&
      `Each account may send to ${recipientsPerHour} external recipients an hour and ${recipientsPerDay} a day. Set-TransportConfig changes that`,
    before.secretsKeyId === undefined &&
      before.archive?.accessKeyId !== undefined &&
      "Warning: old images of a witness's disk still reveal the archive's S3 credentials. Once secrets.key is in use, set new ones with Set-Archive, and revoke the old ones.",
  ];
  return notes.filter((note) => note !== false);
}
