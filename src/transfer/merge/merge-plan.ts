/**
 * Finds the messages of a backup that a mailbox lacks. Messages are equal if length, checksum and internal date match;
 * the mailbox's flags are kept. A message that was moved since the backup is not missing. If the backup has it in two
 * folders and the mailbox in one of them, the other is missing.
 */
import { privateFolderName } from '../../mail/mailbox-name.ts';

export interface HeldMessage {
  readonly folderName: string;
  readonly sizeBytes: number;
  readonly crc32: number;
  readonly internalDateMs: number;
}

/** The messages of `backup` to add, in its order. With `targetFolder`, mail in other folders does not count. */
export function missingMessages<M extends HeldMessage>(
  backup: readonly M[],
  held: readonly HeldMessage[],
  targetFolder: string | null,
): readonly M[] {
  const mail = new HeldMail(held, targetFolder);
  return backup.filter((message) => !mail.takeInPlace(message)).filter((message) => !mail.takeElsewhere(message));
}

/** The messages of a mailbox. Each can match one message of the source, and is used up by that match. */
export class HeldMail {
  readonly #inPlace = new Counter();
  readonly #anywhere = new Counter();
  readonly #targetFolder: string | null;

  /** With `followsMoves`, a message is also found in another folder below `targetFolder`. */
  constructor(held: readonly HeldMessage[], targetFolder: string | null, followsMoves = false) {
    this.#targetFolder = targetFolder;
    const below = folderOf({ folderName: '' }, targetFolder);
    for (const message of held) {
      this.#inPlace.add(placeOf(message.folderName, message));
      if (targetFolder === null || (followsMoves && message.folderName.startsWith(below)))
        this.#anywhere.add(contentOf(message));
    }
  }

  takeInPlace(message: HeldMessage): boolean {
    const isThere = this.#inPlace.take(placeOf(folderOf(message, this.#targetFolder), message));
    if (isThere) this.#anywhere.take(contentOf(message));
    return isThere;
  }

  hasElsewhere(message: HeldMessage): boolean {
    return this.#anywhere.has(contentOf(message));
  }

  /** Call it only after `takeInPlace` has seen all messages of the source. */
  takeElsewhere(message: HeldMessage): boolean {
    return this.#anywhere.take(contentOf(message));
  }
}

/** The folder of the mailbox that a message of the backup belongs into. */
export function folderOf({ folderName }: Pick<HeldMessage, 'folderName'>, targetFolder: string | null): string {
  return privateFolderName(targetFolder === null ? folderName : `${targetFolder}/${folderName}`);
}

/** Uses whole seconds, because IMAP and files have no finer times, and exported mail must be recognised again. */
export function contentOf({ sizeBytes, crc32, internalDateMs }: HeldMessage): string {
  return `${sizeBytes}.${crc32}.${Math.floor(internalDateMs / 1_000)}`;
}

function placeOf(folderName: string, message: HeldMessage): string {
  return `${contentOf(message)}/${folderName}`;
}

class Counter {
  readonly #counts = new Map<string, number>();

  add(key: string): void {
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  has(key: string): boolean {
    return (this.#counts.get(key) ?? 0) > 0;
  }

  /** Uses up one occurrence of `key`. False if none is left. */
  take(key: string): boolean {
    const count = this.#counts.get(key) ?? 0;
    if (count > 0) this.#counts.set(key, count - 1);
    return count > 0;
  }
}
