/** Random changes through IMAP and JMAP. They are drawn from an earlier view and ignore rights, so some are refused. */
import assert from 'node:assert/strict';
import type { Random } from '../../../src/base/random.ts';
import type { Json } from '../../../src/jmap/testing/jmap-world.ts';
import { newDelivery } from '../../../src/store/testing/store-world.ts';
import type { Client, FetchedFolder } from './client.ts';

export const GRANTEE = 'bo@example.org';
const NAMES = ['A', 'B', 'C'];
const FLAGS = ['\\Seen', '\\Flagged', '\\Answered', '\\Draft', '\\Deleted', 'Work', '$Forwarded'];
const KEYWORDS = ['$seen', '$flagged', '$answered', '$draft', 'work', '$forwarded'];
const RIGHTS = ['""', 'l', 'r', 'lr', 'lrs', 'lrite', 'lrswite', 'lrswikxte', 'lrswikxte'];
/** Few enough that messages are often added twice, and come back after they were destroyed. */
const DISTINCT_MESSAGES = 12;

/** Draws arguments, and runs commands. Each command returns whether the server accepted it. */
export class Actor {
  readonly client: Client;
  readonly random: Random;
  readonly #log: string[];

  constructor(client: Client, random: Random, log: string[]) {
    this.client = client;
    this.random = random;
    this.#log = log;
  }

  oneOf<T>(...choices: T[]): T {
    return choices[this.random.below(choices.length)] as T;
  }

  someOf<T>(choices: readonly T[]): T[] {
    return choices.filter(() => this.random.below(4) === 0);
  }

  /** Folders with more mail are more likely. */
  folder(weightPerMessage = 1): FetchedFolder {
    return this.oneOf(
      ...this.client.folders.flatMap((each) =>
        Array<FetchedFolder>(1 + weightPerMessage * each.messages.length).fill(each),
      ),
    );
  }

  name(): string {
    return this.client.quoted(this.folder().path);
  }

  newName(): string {
    return this.client.quoted(this.oneOf('', `${this.folder().path}/`) + this.oneOf(...NAMES, 'A/B'));
  }

  place(): object {
    return { name: this.oneOf(...NAMES), parentId: this.oneOf(null, this.folder().id) };
  }

  emailId(): string {
    return this.oneOf(
      'Munknown',
      ...this.client.folders.flatMap(({ messages }) => messages.map((each) => each.emailId)),
    );
  }

  metadata(): object {
    const setOf = (keys: string[]) => Object.fromEntries(keys.map((key) => [key, true]));
    return {
      mailboxIds: setOf([this.folder().id, ...this.someOf([this.folder().id])]),
      keywords: setOf(this.someOf(KEYWORDS)),
    };
  }

  message(): string {
    const number = this.random.below(DISTINCT_MESSAGES);
    return `Message-ID: <${number}@example.org>\r\nReferences: <${number % 4}@example.org>\r\nSubject: Topic\r\n\r\n${'text '.repeat(number)}\r\n`;
  }

  async imap(command: string): Promise<boolean> {
    const { status, line } = await this.client.imap(command);
    this.#note(JSON.stringify(command), line);
    return status === 'OK';
  }

  async withMessages(...commands: ((uids: string) => string)[]): Promise<boolean> {
    const { path, messages } = this.folder(10);
    if (messages.length === 0 || !(await this.imap(`SELECT ${this.client.quoted(path)}`))) return false;
    const uids = [this.oneOf(...messages), ...this.someOf(messages)].map(({ uid }) => uid).join();
    let isAccepted = true;
    for (const command of commands) isAccepted &&= await this.imap(command(uids));
    await this.client.imap('UNSELECT');
    return isAccepted;
  }

  async jmap(name: string, args: object): Promise<boolean> {
    const { accountId: _, ...response } = await this.client.jmap(name, args);
    const text = JSON.stringify(response, (_key, value) => value ?? undefined);
    this.#note(`${name} ${JSON.stringify(args)}`, text);
    assert.doesNotMatch(text, /"type":"(server|invalidArguments)/);
    return Boolean(response.created ?? response.updated ?? response.destroyed);
  }

  updateEmails(patch: () => object): Promise<boolean> {
    return this.jmap('Email/set', { update: { [this.emailId()]: patch(), [this.emailId()]: patch() } });
  }

  #note(request: string, response: string): void {
    this.#log.push(`${this.client.user.user.address}> ${request} -> ${response}`);
  }
}

type Changes = Readonly<Record<string, readonly [weight: number, run: (actor: Actor) => Promise<boolean>]>>;

export const messageChanges: Changes = {
  delivery: [2, deliver],
  APPEND: [8, append],
  STORE: [
    6,
    (actor) =>
      actor.withMessages(
        (uids) => `UID STORE ${uids} ${actor.oneOf('', '+', '-')}FLAGS (${actor.someOf(FLAGS).join(' ')})`,
      ),
  ],
  COPY: [3, (actor) => actor.withMessages((uids) => `UID COPY ${uids} ${actor.name()}`)],
  MOVE: [3, (actor) => actor.withMessages((uids) => `UID MOVE ${uids} ${actor.name()}`)],
  EXPUNGE: [
    2,
    (actor) =>
      actor.withMessages(
        (uids) => `UID STORE ${uids} +FLAGS (\\Deleted)`,
        () => 'EXPUNGE',
      ),
  ],
  'create email': [2, createEmail],
  'import email': [2, importEmail],
  'set keyword': [
    3,
    (actor) => actor.updateEmails(() => ({ [`keywords/${actor.oneOf(...KEYWORDS)}`]: actor.oneOf(true, null) })),
  ],
  'add or remove folder': [
    2,
    (actor) => actor.updateEmails(() => ({ [`mailboxIds/${actor.folder().id}`]: actor.oneOf(true, null) })),
  ],
  'move email': [2, (actor) => actor.updateEmails(() => actor.metadata())],
  'destroy email': [2, (actor) => actor.jmap('Email/set', { destroy: [actor.emailId()] })],
};

/** These can change which folders the grantee may read. */
export const folderChanges: Changes = {
  CREATE: [1, (actor) => actor.imap(`CREATE ${actor.newName()}`)],
  RENAME: [2, (actor) => actor.imap(`RENAME ${actor.name()} ${actor.newName()}`)],
  'RENAME INBOX': [1, (actor) => actor.imap(`RENAME ${actor.client.quoted('INBOX')} ${actor.newName()}`)],
  DELETE: [2, (actor) => actor.imap(`DELETE ${actor.name()}`)],
  SETACL: [5, (actor) => actor.imap(`SETACL ${actor.name()} ${GRANTEE} ${actor.oneOf(...RIGHTS)}`)],
  'create mailbox': [1, (actor) => actor.jmap('Mailbox/set', { create: { folder: actor.place() } })],
  'move mailbox': [2, (actor) => actor.jmap('Mailbox/set', { update: { [actor.folder().id]: actor.place() } })],
  'destroy mailbox': [
    2,
    (actor) =>
      actor.jmap('Mailbox/set', { destroy: [actor.folder().id], onDestroyRemoveEmails: actor.oneOf(true, false) }),
  ],
};

async function deliver({ client: { owner }, random }: Actor): Promise<boolean> {
  await owner.store.deliver(newDelivery(random.below(1_000_000), [owner.user.address]));
  return true;
}

function append(actor: Actor): Promise<boolean> {
  const [text, date] = [actor.message(), `"1${actor.random.below(10)}-Jan-2026 12:00:00 +0000"`];
  return actor.imap(`APPEND ${actor.name()} (${actor.someOf(FLAGS).join(' ')}) ${date} {${text.length}+}\r\n${text}`);
}

function createEmail(actor: Actor): Promise<boolean> {
  const content = {
    references: ['1@example.org'],
    textBody: [{ partId: 'text' }],
    bodyValues: { text: { value: 'Grüße' } },
  };
  return actor.jmap('Email/set', { create: { email: { ...actor.metadata(), ...content } } });
}

async function importEmail(actor: Actor): Promise<boolean> {
  const { user, owner, jmap } = actor.client;
  const { list = [] } = await jmap('Mailbox/get', {});
  if (!list.some(({ myRights }: Json) => myRights.mayAddItems)) return false;
  const blobId = await user.upload(actor.message(), owner.accountId);
  return await actor.jmap('Email/import', { emails: { email: { blobId, ...actor.metadata() } } });
}
