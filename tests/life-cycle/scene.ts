/** What a step works with: the product, the model, and the transcript that a failure prints. */
import type { Row } from '../../src/admin/command.ts';
import { isProblem } from '../../src/base/problem.ts';
import type { Account } from '../../src/mailbox/account/account.ts';
import { Model, type Recipient } from './model.ts';
import { ImapAccess } from './world/imap-access.ts';
import { JmapAccess } from './world/jmap-access.ts';
import { OPERATOR, STRANGER } from './world/names.ts';
import type { World } from './world/world.ts';

/** The product and the model disagree. Shrinking keeps only sequences that break the same rule. */
export class Mismatch extends Error {
  readonly rule:
    | 'command'
    | 'unique'
    | 'listing'
    | 'receives'
    | 'reads'
    | 'sends'
    | 'held mail'
    | 'hold'
    | 'erasure'
    | 'calendar'
    | 'policy'
    | 'journal'
    | 'customers';

  constructor(rule: Mismatch['rule'], message: string) {
    super(message);
    this.rule = rule;
  }
}

/** Whether a command must succeed. With 'either' the model follows the product, and the checks still apply. */
export type Expectation = boolean | 'either';

type Parameters = Record<string, unknown>;

const UNKNOWN_GUID = 'f'.repeat(32);

export class Scene {
  readonly world: World;
  readonly model = new Model();
  readonly transcript: string[] = [];
  #messages = 0;
  #imap: ImapAccess | undefined;
  #jmap: JmapAccess | undefined;

  constructor(world: World) {
    this.world = world;
  }

  get imap(): ImapAccess {
    this.#imap ??= new ImapAccess(this.world, this.world.cluster.finders);
    return this.#imap;
  }

  get jmap(): JmapAccess {
    this.#jmap ??= new JmapAccess(this.world, this.world.cluster.finders);
    return this.#jmap;
  }

  /** Runs a command, with GUIDs in place of labels. Undefined: it was refused. */
  async run(
    caller: string,
    command: string,
    parameters: Parameters,
    succeeds: Expectation,
  ): Promise<readonly Row[] | undefined> {
    const words = Object.entries(parameters).map(([name, value]) => printParameter(name, value));
    this.transcript.push(`${caller}> ${[command, ...words].join(' ')}`);
    const entries = Object.entries(parameters).map(([name, value]) => [name, this.#withGuids(value)]);
    try {
      const rows = await this.world.execute(caller, command, Object.fromEntries(entries));
      if (succeeds === false) throw new Mismatch('command', `${command} must be refused, and has succeeded`);
      return rows;
    } catch (error) {
      if (!isProblem(error)) throw error;
      if (succeeds === true) throw new Mismatch('command', `${command} must succeed. ${error.message}`);
      this.remark(`refused: ${error.code}`);
      return undefined;
    }
  }

  /** A query of the operator, which the transcript leaves out. */
  list(command: string, parameters: Parameters = {}): Promise<readonly Row[]> {
    return this.world.execute(OPERATOR, command, parameters);
  }

  /** Adds to the transcript's last line. */
  remark(text: string): void {
    this.transcript.push(`${this.transcript.pop()}   (${text})`);
  }

  /** For a message: no two are the same. */
  newSerial(): number {
    this.#messages += 1;
    return this.#messages;
  }

  newSubject(address: string): string {
    return `mail-${this.newSerial()}-${address}`;
  }

  /** Incoming mail. Undefined: the hub has refused it. */
  async sendTo(address: string): Promise<string | undefined> {
    const subject = this.newSubject(address);
    return (await this.world.frontEnd.connect('smtp').send(STRANGER, address, subject)) ? subject : undefined;
  }

  /** The session of a user whom the model lets log in. */
  async open(user: Recipient): Promise<Account> {
    const login = await this.world.finish(this.world.frontEnd.logIn(user.address, user.workingPassword ?? ''));
    const account = this.world.accountOf(login);
    if (account === undefined) throw new Mismatch('reads', `${user.label} cannot log in`);
    return account;
  }

  labelOf(guid: unknown): string {
    return this.model.recipients.find((each) => each.guid === guid)?.label ?? String(guid);
  }

  #withGuids(value: unknown): unknown {
    if (Array.isArray(value)) return value.map((each) => this.#withGuids(each));
    if (typeof value !== 'string' || !value.startsWith('#')) return value;
    return value.replace(
      /^[^:]+/,
      (name) => this.model.recipients.find(({ label }) => label === name)?.guid ?? UNKNOWN_GUID,
    );
  }
}

function printParameter(name: string, value: unknown): string {
  if (typeof value === 'boolean') return `-${name}:${value}`;
  const text = String(value);
  return `-${name} ${text.includes(' ') ? `'${text}'` : text}`;
}
