/** One user's access to the owner's mailbox through both protocols. */
import assert from 'node:assert/strict';
import { present } from '../../../src/base/assert.ts';
import type { ListedFolder, ListedMessage } from '../../../src/jmap/testing/expected-records.ts';
import type { Call } from '../../../src/jmap/testing/follower.ts';
import type { TestUser } from '../../../src/jmap/testing/jmap-world.ts';
import type { ImapLine, Reply, Untagged } from '../../../src/sim/clients/imap-connection.ts';

export type FetchedFolder = ListedFolder<ListedMessage & { readonly uid: number; readonly text: string }>;

export class Client {
  readonly user: TestUser;
  readonly owner: TestUser;
  /** What IMAP showed at the last `fetchAll`. */
  folders: readonly FetchedFolder[] = [];
  readonly #prefix: string;
  readonly #connect: () => Promise<ImapLine>;
  #line: ImapLine | undefined;

  constructor(user: TestUser, owner: TestUser, connect: () => Promise<ImapLine>) {
    this.user = user;
    this.owner = owner;
    this.#prefix = user === owner ? '' : `Other Users/${owner.user.address}/`;
    this.#connect = connect;
  }

  readonly jmap: Call = (name, args) => this.user.call(name, { accountId: this.owner.accountId, ...args });

  async imap(command: string): Promise<Reply> {
    if (this.#line?.isClosed !== false) this.#line = await this.#connect();
    return await this.#line.ask(command);
  }

  disconnect(): void {
    this.#line?.close('the client disconnects');
  }

  quoted(path: string): string {
    return `"${this.#prefix}${path}"`;
  }

  async fetchAll(ownersFolders: readonly FetchedFolder[]): Promise<void> {
    this.folders = await this.fetch(ownersFolders);
  }

  /** IMAP does not give the id of a folder that is listed but unreadable, so that is taken from `ownersFolders`. */
  async fetch(ownersFolders: readonly FetchedFolder[]): Promise<FetchedFolder[]> {
    const folders: FetchedFolder[] = [];
    for (const { line } of await this.#lines(`LIST "" ${this.quoted('*')}`)) {
      if (/\\Noselect|\\NonExistent/i.test(line)) continue;
      const path = capture(line, /"\/" "?([^"]+)/).slice(this.#prefix.length);
      const opened = await this.imap(`EXAMINE ${this.quoted(path)}`);
      if (opened.status === 'OK') {
        const id = capture(opened.untagged.map((each) => each.line).join(), /MAILBOXID \((.+?)\)/);
        const fetched = await this.#lines('UID FETCH 1:* (EMAILID THREADID FLAGS RFC822.SIZE BODY.PEEK[])');
        const messages = fetched.map(messageOf);
        await this.#checkUnseen(path, messages);
        folders.push({ id, path, messages });
      } else {
        const known = ownersFolders.find((each) => each.path === path);
        folders.push({ ...present(known, opened.line), messages: [] });
      }
    }
    // The server would end the session when its selected folder is deleted.
    await this.#lines('EXAMINE INBOX');
    await this.#lines('UNSELECT');
    return folders;
  }

  /** The folder is selected. */
  async #checkUnseen(path: string, messages: FetchedFolder['messages']): Promise<void> {
    const uids = messages.filter(({ flags }) => !flags.includes('\\Seen')).map(({ uid }) => uid);
    const replies = [await this.#lines('UID SEARCH UNSEEN'), await this.#lines(`STATUS ${this.quoted(path)} (UNSEEN)`)];
    const text = replies.flatMap((lines) => lines.map(({ line }) => line.trim())).join('\n');
    assert.deepEqual(
      [capture(text, /SEARCH ?(.*)/), capture(text, /UNSEEN (\d+)/)],
      [uids.join(' '), `${uids.length}`],
    );
  }

  async #lines(command: string): Promise<readonly Untagged[]> {
    const { status, line, untagged } = await this.imap(command);
    assert.equal(status, 'OK', `${command}: ${line}`);
    return untagged;
  }
}

function messageOf({ line, literal = '' }: Untagged): FetchedFolder['messages'][number] {
  return {
    uid: Number(capture(line, /UID (\d+)/)),
    emailId: capture(line, /EMAILID \((\w+)/),
    threadId: capture(line, /THREADID \((\w+)/),
    size: Number(capture(line, /RFC822.SIZE (\d+)/)),
    flags: capture(line, /FLAGS \((.*?)\)/)
      .split(' ')
      .filter((flag) => flag !== '' && flag !== '\\Recent'),
    text: literal,
  };
}

function capture(line: string, pattern: RegExp): string {
  return pattern.exec(line)?.[1] ?? assert.fail(`${line} does not match ${pattern}`);
}
