/**
 * A session of a protocol whose server only responds to commands: POP3 and ManageSieve. A `CommandInterpreter` parses
 * and executes the commands, one at a time. No byte is sent before the account is settled, and each complete response
 * carries the state from which another copy can resume.
 */
import { Mutex } from '../../base/async/mutex.ts';
import type { Cancel, Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { isProblem, messageOf } from '../../base/problem.ts';
import type { FrontProtocol } from '../front/protocol.ts';
import { dialogueLimits } from '../limits.ts';
import type { ResumeState, Session, SessionLink } from './session-protocol.ts';

export interface ResponseWriter {
  /** Whether the whole command was also sent to the previous copy, which may have executed it. */
  readonly isReplayed: boolean;
  /** Whether that also holds for input after this command. */
  readonly hasMoreToReplay: boolean;
  /** The caller must not change the buffer afterwards. */
  write(words: string | Buffer): void;
  /** Call this between the parts of a long response: it waits for a slow client, and yields. */
  pause(): Promise<void>;
}

/** `bad`: the command was not understood. `last`: the connection closes. */
export type Outcome = 'answered' | 'bad' | 'last';

export interface CommandInterpreter<Command> {
  readonly input: { readonly pendingBytes: number; push(bytes: Buffer): void; next(): Command | undefined };
  answer(command: Command, response: ResponseWriter): Promise<Outcome>;
  /** The response to a command that failed with `error`. Undefined for a bug, which gets `internalError`. */
  refusal(error: unknown): string | undefined;
  readonly internalError: string;
  /** The resume state between two commands. Undefined if the session cannot be resumed. */
  state(): object | undefined;
  leave?(): void;
}

export interface DialogueParts {
  readonly clock: Clock;
  readonly logger: Logger;
}

interface DialogueOptions<Command> extends DialogueParts {
  readonly link: SessionLink;
  readonly speaker: CommandInterpreter<Command>;
  readonly front: Pick<FrontProtocol, 'name' | 'farewell'>;
  readonly inactivityMs: number;
}

/** The client has disconnected, or the response depends on changes that are not committed. */
class CannotRespond extends Error {
  override name = 'CannotRespond';
}

export class Dialogue<Command> implements Session {
  readonly #options: DialogueOptions<Command>;
  #parts: Buffer[] = [];
  #partsBytes = 0;
  /** Whether part of the current response has been sent. */
  #isMidResponse = false;
  #heardBytes = 0;
  #consecutiveBadCommands = 0;
  readonly #mutex = new Mutex();
  #cancelInactivity: Cancel = () => undefined;
  #isClientGone = false;
  #isOver = false;

  constructor(options: DialogueOptions<Command>) {
    this.#options = options;
  }

  /** `words` is the response to the login. A resumed session passes undefined, and the client sees nothing. */
  begin(words: string | undefined): Promise<void> {
    return this.#turn(async () => {
      const rest = this.#resumeState();
      if (words !== undefined) this.#write(words);
      // The front end waits for a first frame.
      else if (rest !== undefined) this.#options.link.onRest(rest);
      await this.#flush(rest);
    });
  }

  feed(bytes: Buffer): Promise<void> {
    return this.#turn(async () => {
      const { speaker, link } = this.#options;
      this.#heardBytes += bytes.length;
      speaker.input.push(bytes);
      for (let command = speaker.input.next(); command !== undefined; command = speaker.input.next()) {
        await link.account.slice.step();
        await this.#onCommand(command);
        if (this.#isOver) return;
      }
    });
  }

  bye(text: string): Promise<void> {
    return this.#turn(() => this.#endWith(this.#options.front.farewell(text)));
  }

  /** Received commands still run until a response fails: some clients disconnect right after their last command. */
  disconnected(): void {
    this.#isClientGone = true;
    this.#cancelInactivity();
    this.#options.speaker.leave?.();
  }

  async #turn(work: () => Promise<void>): Promise<void> {
    await this.#mutex.run(async () => {
      if (this.#isOver) return;
      this.#cancelInactivity();
      this.#options.link.account.slice.begin();
      try {
        await work();
        this.#watchInactivity();
      } catch (error) {
        if (!isSilentEnd(error)) this.#log(error);
        this.#end();
      }
    });
  }

  #watchInactivity(): void {
    if (this.#isOver || this.#isClientGone) return;
    const { clock, inactivityMs } = this.#options;
    this.#cancelInactivity = clock.after(inactivityMs, () => void this.bye('Disconnected for inactivity'));
  }

  async #onCommand(command: Command): Promise<void> {
    const outcome = await this.#execute(command);
    this.#consecutiveBadCommands = outcome === 'bad' ? this.#consecutiveBadCommands + 1 : 0;
    if (outcome === 'last') return this.#endWith('');
    if (this.#consecutiveBadCommands >= dialogueLimits.badCommands)
      return this.#endWith(this.#options.front.farewell('Too many bad commands'));
    await this.#flush(this.#resumeState());
  }

  async #execute(command: Command): Promise<Outcome> {
    const { speaker, link } = this.#options;
    this.#isMidResponse = false;
    try {
      return await speaker.answer(command, {
        isReplayed: this.#answeredBytes <= link.repeatedBytes,
        hasMoreToReplay: this.#answeredBytes < link.repeatedBytes,
        write: (words) => this.#write(words),
        pause: async () => {
          if (this.#partsBytes >= dialogueLimits.outputBytes) await this.#flush();
          await link.account.slice.step();
        },
      });
    } catch (error) {
      // A partly sent response cannot be retracted.
      if (this.#isMidResponse || isSilentEnd(error)) throw error;
      const refusal = speaker.refusal(error);
      if (refusal === undefined) this.#log(error);
      this.#takeParts();
      this.#write(refusal ?? speaker.internalError);
      return 'answered';
    }
  }

  get #answeredBytes(): number {
    return this.#heardBytes - this.#options.speaker.input.pendingBytes;
  }

  #resumeState(): ResumeState | undefined {
    const state = this.#options.speaker.state();
    return state && { ...state, heardBytes: this.#answeredBytes };
  }

  #write(words: string | Buffer): void {
    const bytes = typeof words === 'string' ? Buffer.from(words) : words;
    this.#parts.push(bytes);
    this.#partsBytes += bytes.length;
  }

  #takeParts(): readonly Buffer[] {
    const parts = this.#parts;
    this.#parts = [];
    this.#partsBytes = 0;
    return parts;
  }

  /** All output passes through here, which enforces the commit rule (mailbox/account/account.ts). */
  async #flush(rest?: ResumeState): Promise<void> {
    const { link } = this.#options;
    const parts = this.#takeParts();
    if (parts.length === 0) return;
    try {
      await link.account.settled();
      if (!this.#isClientGone) await link.send(parts, () => undefined, rest);
    } catch (error) {
      throw new CannotRespond('The response cannot be sent', { cause: error });
    }
    this.#isMidResponse = true;
    if (this.#isClientGone) throw new CannotRespond('The client is gone');
  }

  /** Sends no resume state, or the front end would resume the session after it closes. */
  async #endWith(words: string): Promise<void> {
    this.#write(words);
    await this.#flush();
    this.#end();
  }

  #end(): void {
    this.#isOver = true;
    this.#options.speaker.leave?.();
    this.#options.link.close();
  }

  #log(error: unknown): void {
    const { logger, link, front } = this.#options;
    const stack = error instanceof Error ? error.stack : undefined;
    logger.error({ mailboxId: link.account.mailboxId, reason: messageOf(error), stack }, `${front.name}.failed`);
  }
}

/** After these errors the outcome is unknown, so the connection closes without a response. */
function isSilentEnd(error: unknown): boolean {
  return error instanceof CannotRespond || isProblem(error, 'NotActive');
}
