/**
 * The Sieve scripts that lie among old mail, as Dovecot keeps them: `sieve/NAME.sieve`, and `.dovecot.sieve` as the
 * active one or as a link to it. They are added to the mailbox; none that it has is replaced or deactivated.
 */
import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { isProblem, messageOf } from '../../base/problem.ts';
import { call } from '../../base/wire/method.ts';
import { ruleMethods } from '../../copy-api/rule-methods.ts';
import { textOf } from '../../host/config/yaml-text.ts';
import { checkRoom, findScript } from '../../mail/sieve/script-set.ts';
import { type MergePort, type MergeTarget, nameInRequests, patiently } from '../merge/merge-mailbox.ts';
import type { Tally } from './tally.ts';

const ENDING = /\.sieve$/i;

export function isSieveName(name: string): boolean {
  return ENDING.test(name) && !name.startsWith('._');
}

export class SieveFiles {
  readonly #paths: string[] = [];
  /** The name of the script that a link leads to. */
  #linked: string | undefined;

  addFile(path: string): void {
    this.#paths.push(path);
  }

  /** It is not followed: only its target's name counts. */
  addLink(path: string): void {
    this.#linked = nameOf(readlinkSync(path));
  }

  /** What becomes of each is a remark in the report. */
  async bring(target: MergeTarget, port: MergePort, tally: Tally): Promise<void> {
    for (const path of this.#paths) {
      try {
        if (target.targetFolder === null) tally.remark(path, await this.#bringOne(path, nameInRequests(target), port));
        else tally.remark(path, 'this script was not imported: the mail went into a folder of its own');
      } catch (error) {
        const isOld = isProblem(error, 'UnknownMethod');
        tally.remark(path, `this script was not imported: ${isOld ? 'upgrade all nodes first' : messageOf(error)}`);
      }
    }
  }

  async #bringOne(path: string, owner: string, port: MergePort): Promise<string> {
    const name = nameOf(path);
    const scripts = await patiently(port.rest, () => call(port, ruleMethods.scripts, { owner }));
    checkRoom(scripts, name, statSync(path).size);
    const text = textOf(readFileSync(path));
    const known = findScript(scripts, name);
    if (known?.text === text) return `the mailbox has this script already, as ${name}`;
    if (known !== undefined) return `this script was not imported: the mailbox has another one called ${name}`;
    const isActive = path === this.#active() && !scripts.some((each) => each.isActive);
    const script = { owner, name, text, isActive };
    await patiently(port.rest, () =>
      call(port, ruleMethods.importScript, script).catch((error: unknown) => {
        if (!isProblem(error, 'UnknownMethod')) throw error;
        // A copy of the previous release writes no notices.
        return call(port, ruleMethods.setScript, script);
      }),
    );
    return `this script was imported as ${name}, and is ${isActive ? 'active' : 'not active'}`;
  }

  /** A script by itself is meant to run. In Dovecot's folder of scripts only the link says so. */
  #active(): string | undefined {
    if (this.#linked !== undefined) return this.#paths.find((path) => nameOf(path) === this.#linked);
    const loose = this.#paths.filter((path) => basename(dirname(path)) !== 'sieve');
    return loose.find((path) => basename(path).startsWith('.')) ?? (loose.length === 1 ? loose[0] : undefined);
  }
}

function nameOf(path: string): string {
  return basename(path).replace(ENDING, '').replace(/^\./, '') || 'imported';
}
