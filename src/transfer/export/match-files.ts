/** Writes the matches of a search as ADDRESS/FOLDER/NUMBER.eml, byte for byte, and a list of their checksums. */
import { createHash, type Hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { appendFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { MatchWriter } from '../../admin/search/mailbox-search.ts';
import type { MailboxMatches, Match } from '../../copy-api/mailboxes/search-methods.ts';
import { fileName } from './exported-files.ts';

/** In the format that `sha256sum -c` checks. */
const CHECKSUMS = 'SHA256SUMS';

export class MatchFiles implements MatchWriter {
  readonly #target: string;
  /** Directory names by GUID, so that a mailbox that is renamed meanwhile keeps its directory. */
  readonly #names = new Map<string, string>();
  readonly #taken = new Set<string>();
  /** Each mailbox has its own list until the end, because one that moves is written again. */
  readonly #lists = new Set<string>();
  #files = 0;

  constructor(target: string) {
    this.#target = target;
  }

  async write(mailbox: MailboxMatches, match: Match, pieces: AsyncIterable<Buffer>): Promise<void> {
    const { folderName, isDeleted } = match;
    // One level, because a deep folder could exceed the longest path.
    const folder = join(
      this.#target,
      this.#nameOf(mailbox),
      fileName(folderName.replace(/^\\/, '').replaceAll(/[/\\]/g, '.')),
    );
    this.#files += 1;
    const marks = `${isDeleted ? '-deleted' : ''}${mailbox.unsearchable?.includes(match) ? '-unsearchable' : ''}`;
    const [file, hash] = [join(folder, `${this.#files}${marks}.eml`), createHash('sha256')];
    await mkdir(folder, { recursive: true, mode: 0o700 });
    try {
      await writeFile(file, hashed(pieces, hash), { mode: 0o600 });
    } catch (error) {
      await rm(file, { force: true });
      throw error;
    }
    const list = this.#listOf(mailbox.guid);
    await appendFile(list, `${hash.digest('hex')}  ${relative(this.#target, file)}\n`, { mode: 0o600 });
    this.#lists.add(list);
  }

  /** Call it after the last match. */
  async finish(): Promise<void> {
    const all = join(this.#target, CHECKSUMS);
    await writeFile(all, '', { mode: 0o600 });
    for (const list of this.#lists) {
      await writeFile(all, createReadStream(list), { flag: 'a' });
      await rm(list);
    }
  }

  async discard(guid: string): Promise<void> {
    const name = this.#names.get(guid);
    if (name !== undefined) await rm(join(this.#target, name), { recursive: true, force: true });
    if (this.#lists.delete(this.#listOf(guid))) await rm(this.#listOf(guid));
  }

  #listOf(guid: string): string {
    return join(this.#target, `${CHECKSUMS}.${fileName(guid)}`);
  }

  #nameOf({ guid, address, isRemoved }: MailboxMatches): string {
    const isAmbiguous = isRemoved || this.#taken.has(address.toLowerCase());
    const name = this.#names.get(guid) ?? fileName(isAmbiguous ? `${address} ${guid}` : address);
    this.#names.set(guid, name);
    if (!isRemoved) this.#taken.add(address.toLowerCase());
    return name;
  }
}

async function* hashed(pieces: AsyncIterable<Buffer>, hash: Hash): AsyncGenerator<Buffer> {
  for await (const piece of pieces) {
    hash.update(piece);
    yield piece;
  }
}
