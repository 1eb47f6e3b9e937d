/**
 * A client for a POP3 or ManageSieve session, without sockets. It keeps the same resume state as a front end, so that a
 * test can let the copy die at any moment.
 */
import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Logger } from '../../base/logger.ts';
import { silentLogger } from '../../base/logger.ts';
import { Account } from '../../mailbox/account/account.ts';
import { accountLimits } from '../../mailbox/account/limits.ts';
import { SessionScheduler } from '../../mailbox/account/session-scheduler.ts';
import type { GreetingEffect } from '../front/protocol.ts';
import type { ImapWorld } from '../imap/testing/imap-world.ts';
import type { DialogueParts } from '../sessions/dialogue.ts';
import type { ResumeState, Session, SessionProtocol } from '../sessions/session-protocol.ts';

type Protocol = (parts: DialogueParts) => SessionProtocol;

export class DialogueClient {
  isClosed = false;
  /** The errors that the session has logged, which indicate bugs. */
  readonly errors: object[] = [];
  /** Each response waits for this promise, to simulate a client that does not read. */
  room: Promise<void> = Promise.resolve();
  readonly #world: ImapWorld;
  readonly #protocol: Protocol;
  #session: Session | undefined;
  #rest: ResumeState | undefined;
  #said = Buffer.alloc(0);
  #received: Buffer[] = [];
  #isDeaf = false;

  private constructor(world: ImapWorld, protocol: Protocol) {
    this.#world = world;
    this.#protocol = protocol;
  }

  /** Consumes the response to the login. */
  static async login(world: ImapWorld, protocol: Protocol, tag = 'SASL PLAIN'): Promise<DialogueClient> {
    const client = new DialogueClient(world, protocol);
    await client.#open(tag, undefined, 0);
    assert.match(client.heard(), /^\+?OK /);
    return client;
  }

  get isAtRest(): boolean {
    return this.#rest !== undefined;
  }

  /** The server's output since the previous call, with \n for CR LF. */
  heard(): string {
    return this.heardBytes().toString().replaceAll('\r\n', '\n');
  }

  heardBytes(): Buffer {
    return Buffer.concat(this.#received.splice(0));
  }

  async feed(bytes: Buffer): Promise<void> {
    this.#said = Buffer.concat([this.#said, bytes]);
    // The session only borrows the buffer, so it is overwritten afterwards to expose any later use.
    const lent = Buffer.from(bytes);
    await this.#session?.feed(lent);
    lent.fill(0xde);
  }

  async say(...lines: readonly string[]): Promise<string> {
    await this.feed(Buffer.from(lines.map((line) => `${line}\r\n`).join('')));
    return this.heard();
  }

  hangUp(): void {
    this.#session?.disconnected();
  }

  /** The copy executes `lines` and dies before the responses arrive. Returns the next copy's responses. */
  async takeover(...lines: readonly string[]): Promise<string> {
    this.#isDeaf = true;
    await this.say(...lines);
    this.hangUp();
    this.#isDeaf = false;
    assert.ok(this.#rest !== undefined, 'The front end can go on');
    const { heardBytes, ...state } = JSON.parse(JSON.stringify(this.#rest)) as ResumeState;
    const again = this.#said.subarray(heardBytes);
    this.#said = Buffer.alloc(0);
    await this.#open('*', state, again.length);
    await this.feed(again);
    return this.heard();
  }

  #open(tag: string, resume: object | undefined, repeatedBytes: number): Promise<void> {
    const { clock } = this.#world;
    const logger: Logger = { ...silentLogger, error: (fields) => void this.errors.push(fields) };
    const turns = new SessionScheduler({ clock, sliceMs: accountLimits.sliceMs, yieldTurn: nextTurn });
    const protocol = this.#protocol({ clock, logger });
    const hear = (parts: readonly Buffer[], rest: ResumeState | undefined): void => {
      if (this.#isDeaf) return;
      this.#received.push(...parts);
      this.#rest = rest;
    };
    const { session, begun } = protocol.open({
      account: new Account({ ...this.#world, turns }),
      hello: { service: protocol.front.service, resume },
      tag,
      repeatedBytes,
      invited: 0,
      connectionId: Buffer.alloc(16),
      send: (parts, _taken, rest) => {
        hear(parts, rest);
        return this.room;
      },
      onRest: (rest) => hear([], rest),
      close: () => {
        this.isClosed = !this.#isDeaf;
      },
    });
    this.#session = session;
    return begun;
  }
}

/** What a greeting sends, with \n for CR LF, and its other effects in angle brackets. */
export function told(effects: readonly GreetingEffect[]): string {
  const words = effects.map((effect) => {
    if (effect.type === 'send') return effect.bytes.toString().replaceAll('\r\n', '\n');
    if (effect.type === 'authenticate') return `<${effect.user}|${effect.password}>`;
    return effect.type === 'exchange' ? `<exchange ${effect.message}>` : `<${effect.type}>`;
  });
  return words.join('');
}

/** Splits `bytes` at the given offsets, which are taken modulo its length plus one. */
export function cutAt(bytes: Buffer, places: readonly number[]): readonly Buffer[] {
  const ends = [...places.map((place) => place % (bytes.length + 1)).sort((a, b) => a - b), bytes.length];
  return ends.map((end, index) => bytes.subarray(ends[index - 1] ?? 0, end));
}
