/**
 * The ManageSieve commands after login (RFC 5804 2.3 to 2.13). A session has no state between two commands.
 *
 * After a failover, a replayed command may already have run. Storing or activating a script again changes nothing, and
 * removing one that no longer exists gets OK. If later commands may have run too, a replay could undo them, so the
 * session closes and the client must check.
 */

import { isUtf8 } from 'node:buffer';
import * as v from 'valibot';
import { isProblem, Problem } from '../../base/problem.ts';
import { sieveLimits } from '../../mail/sieve/limits.ts';
import { ScriptError } from '../../mail/sieve/script-error.ts';
import { findScript, type NamedScript } from '../../mail/sieve/script-set.ts';
import type { Account } from '../../mailbox/account/account.ts';
import { manageSieveLimits } from '../limits.ts';
import type { CommandInterpreter, Outcome, ResponseWriter } from '../sessions/dialogue.ts';
import { Dialogue, type DialogueParts } from '../sessions/dialogue.ts';
import { resumedState, type SessionProtocol } from '../sessions/session-protocol.ts';
import { type Argument, type SieveCommand, SieveCommandReader, shapeOf } from './command-reader.ts';
import { manageSieveProtocol as front } from './managesieve-greeting.ts';
import { capabilities, literal, noop, response, string } from './responses.ts';

/** The messages of these Problems are meant for the scripts' owner. The response codes are from RFC 5804 1.3. */
const codeByProblem = new Map([
  ['NotPermitted', undefined],
  ['ScriptInvalid', undefined],
  ['ScriptNameInvalid', undefined],
  ['ScriptNotFound', 'NONEXISTENT'],
  ['ScriptExists', 'ALREADYEXISTS'],
  ['ScriptActive', 'ACTIVE'],
  ['ScriptTooLarge', 'QUOTA/MAXSIZE'],
  ['TooManyScripts', 'QUOTA/MAXSCRIPTS'],
  ['NoRoomForScript', 'QUOTA'],
]);

const CHANGES = new Set(['PUTSCRIPT', 'SETACTIVE', 'DELETESCRIPT', 'RENAMESCRIPT']);
const DONE = response('OK', 'Done');
const NOT_UNDERSTOOD = response('NO', 'Unknown command, or wrong arguments');
const TOO_LARGE = response('NO', `A script must not exceed ${sieveLimits.scriptBytes / 1024} KiB`, 'QUOTA/MAXSIZE');

class ManageSieveInterpreter implements CommandInterpreter<SieveCommand> {
  readonly input = new SieveCommandReader(manageSieveLimits.afterLogin);
  readonly internalError = response('NO', 'Internal error');
  readonly #account: Account;

  constructor(account: Account) {
    this.#account = account;
    account.tieScriptsToLogin();
  }

  state(): object {
    return {};
  }

  refusal(error: unknown): string | undefined {
    if (!isProblem(error)) return undefined;
    if (codeByProblem.has(error.code)) return response('NO', error.message, codeByProblem.get(error.code));
    return error.temporary ? response('NO', 'Try again later', 'TRYLATER') : undefined;
  }

  async answer(command: SieveCommand, response: ResponseWriter): Promise<Outcome> {
    const last = finalResponse(command, response);
    if (last !== undefined) {
      response.write(last);
      return 'last';
    }
    const words = command.fault === undefined ? await this.#carryOut(command, response) : undefined;
    response.write(words ?? (command.fault === 'tooLarge' ? TOO_LARGE : NOT_UNDERSTOOD));
    return words === undefined ? 'bad' : 'answered';
  }

  /** Returns undefined for an unknown command. */
  async #carryOut(command: SieveCommand, response: ResponseWriter): Promise<string | undefined> {
    const { scripts, store, mailboxId } = this.#account;
    const [first, second] = command.arguments;
    switch (shapeOf(command)) {
      case 'CAPABILITY':
        return capabilities({ owner: store.mailboxById(mailboxId)?.address ?? '' });
      case 'NOOP':
      case 'NOOP s':
        return noop(first);
      case 'LISTSCRIPTS':
        return scripts.list().map(listLine).join('') + DONE;
      case 'GETSCRIPT s':
        return `${literal(scripts.get(nameIn(first)))}\r\n${DONE}`;
      case 'HAVESPACE sn':
        scripts.haveSpace(nameIn(first), Number(second));
        return DONE;
      case 'CHECKSCRIPT s':
        await scripts.check(scriptIn(first));
        return DONE;
      case 'PUTSCRIPT ss':
        await scripts.put(nameIn(first), scriptIn(second));
        return DONE;
      case 'SETACTIVE s':
        await scripts.activate(nameIn(first) || undefined);
        return DONE;
      case 'DELETESCRIPT s':
        if (!response.isReplayed || this.#has(first)) await scripts.remove(nameIn(first));
        return DONE;
      case 'RENAMESCRIPT ss':
        if (!response.isReplayed || this.#has(first) || !this.#has(second))
          await scripts.rename(nameIn(first), nameIn(second));
        return DONE;
      default:
        return undefined;
    }
  }

  #has(name: Argument | undefined): boolean {
    return findScript(this.#account.scripts.list(), nameIn(name)) !== undefined;
  }
}

function listLine({ name, isActive }: NamedScript): string {
  return `${string(name)}${isActive ? ' ACTIVE' : ''}\r\n`;
}

/** The response that closes the connection. */
function finalResponse(command: SieveCommand, { hasMoreToReplay }: ResponseWriter): string | undefined {
  if (command.fault === 'outOfStep') return response('BYE', 'The command is too long');
  if (command.fault !== undefined) return undefined;
  if (shapeOf(command) === 'LOGOUT') return response('OK', 'Goodbye');
  if (!hasMoreToReplay || !CHANGES.has(command.name)) return undefined;
  return response(
    'BYE',
    `The outcome of this ${command.name} is unknown. Check, and repeat it if necessary`,
    'TRYLATER',
  );
}

/** Throws Problem('ScriptNameInvalid'). */
function nameIn(argument: Argument | undefined): string {
  if (typeof argument === 'object' && isUtf8(argument)) return argument.toString();
  throw new Problem('ScriptNameInvalid', 'Cannot name the script: the name is not UTF-8.');
}

/** An empty script is refused, as RFC 5804 2.6 advises. Problem('ScriptInvalid') */
function scriptIn(argument: Argument | undefined): string {
  if (typeof argument !== 'object' || argument.length === 0) throw new ScriptError('the script is empty');
  const text = argument.toString();
  if (isUtf8(argument)) return text;
  throw new ScriptError('the text is not UTF-8', text.slice(0, text.indexOf('\ufffd')).split('\n').length);
}

const resumeStateSchema = v.strictObject({});

export function manageSieveSessions({ clock, logger }: DialogueParts): SessionProtocol {
  const { inactivityMs } = manageSieveLimits;
  return {
    front,
    open: (link) => {
      const words = resumedState(resumeStateSchema, link) === undefined ? response('OK', 'Logged in') : undefined;
      const speaker = new ManageSieveInterpreter(link.account);
      const session = new Dialogue({ clock, logger, link, speaker, front, inactivityMs });
      return { session, begun: session.begin(words) };
    },
  };
}
