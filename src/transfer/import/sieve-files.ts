/**
 * Imports the Sieve scripts that are found with the old mail, as Dovecot keeps them: `sieve/NAME.sieve`, and
 * `.dovecot.sieve` as the active one or as a link to it. They are added to the mailbox with their folder names
 * rewritten. No script of the mailbox is deactivated, and only one that an earlier import stored, and that is unchanged
 * since, is replaced.
 */
import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { sha256 } from '../../base/checksum.ts';
import { messageOf } from '../../base/problem.ts';
import { textOf } from '../../base/text/file-text.ts';
import { call } from '../../base/wire/method.ts';
import { ruleMethods } from '../../copy-api/mailboxes/rule-methods.ts';
import { quotedString } from '../../mail/sieve/folder-references.ts';
import { checkCapacity, findScript } from '../../mail/sieve/script-set.ts';
import { nameInRequests, withRetries } from '../merge/merge-mailbox.ts';
import { type OldScript, type RewrittenScript, rewriteScripts, runningScripts } from './imported-rules.ts';
import { importLimits } from './limits.ts';
import type { OldLayout } from './old-names.ts';
import { type ImportRun, importFolders } from './source-folders.ts';

interface ScriptFile extends OldScript {
  readonly path: string;
}

const ENDING = /\.sieve$/i;
/** ISPConfig has Dovecot run these before and after the user's own script. They hold the rules set in its panel. */
const ISPCONFIG = { before: '.ispconfig-before.sieve', after: '.ispconfig.sieve' };

export function isSieveName(name: string): boolean {
  return ENDING.test(name) && !name.startsWith('._');
}

export function isSieveDirectory(name: string): boolean {
  return name === 'sieve' || name === '.sieve';
}

export class SieveFiles {
  /** How the old server named folders. The walk sets it. */
  layout: OldLayout = { separator: '/', dropped: [] };
  readonly #paths: string[] = [];
  readonly #links: { readonly path: string; readonly target: string }[] = [];

  addFile(path: string): void {
    this.#paths.push(path);
  }

  /** The link is not followed: only its target's name counts. */
  addLink(path: string): void {
    this.#links.push({ path, target: readlinkSync(path) });
  }

  /** Imports the scripts, and reports the outcome of each. `folderNames`: the source's folders, by their names here. */
  async bring(folderNames: readonly string[], run: ImportRun): Promise<void> {
    const { tally } = run;
    const refuse = (path: string, why: string): void => tally.remark(path, `this script was not imported: ${why}`);
    if (run.target.targetFolder !== null) {
      for (const path of this.#paths) refuse(path, 'the mail went into a folder of its own');
      return;
    }
    const { files, active } = withIspConfig(this.#read(refuse), this.#active(run));
    const scripts = rewriteScripts(files, folderNames, this.layout);
    const running = runningScripts(scripts, active?.name);
    for (const script of scripts) {
      try {
        const { outcome, isStored } = await bringOne(
          script,
          script.path === active?.path && script.name === active.name,
          run,
        );
        tally.remark(script.path, outcome);
        for (const remark of isStored ? script.remarks : []) tally.remark(script.path, remark);
        // Dovecot is often set to create such a folder at delivery. Here the script would fail.
        const missing = isStored && running.includes(script) ? script.missingFolders : [];
        await importFolders(
          missing.map((folderName) => ({ folderName })),
          run,
        );
      } catch (error) {
        refuse(script.path, messageOf(error));
      }
    }
  }

  #read(refuse: (path: string, why: string) => void): readonly ScriptFile[] {
    return this.#paths.flatMap((path, index) => {
      try {
        if (index >= importLimits.scriptFiles)
          throw new Error(`the source has over ${importLimits.scriptFiles} scripts`);
        checkCapacity([], nameOf(path), statSync(path).size);
        return { path, name: nameOf(path), text: textOf(readFileSync(path)) };
      } catch (error) {
        refuse(path, messageOf(error));
        return [];
      }
    });
  }

  /** The path of the script that the old server ran. In a directory of scripts, only a link or the name says so. */
  #active({ tally }: ImportRun): string | undefined {
    const paths = this.#paths.filter((path) => !Object.values(ISPCONFIG).includes(basename(path)));
    const isHidden = (path: string): boolean => basename(path).startsWith('.');
    const link = this.#links.find(({ path }) => isHidden(path)) ?? this.#links.at(-1);
    if (link !== undefined) {
      const next = this.#links.find((each) => each !== link && basename(each.path) === basename(link.target)) ?? link;
      const linked = this.#paths.find((path) => nameOf(path) === nameOf(next.target));
      if (linked === undefined) tally.remark(link.path, `no script was activated: ${next.target} is not in the source`);
      return linked;
    }
    const loose = paths.filter((path) => !isSieveDirectory(basename(dirname(path))));
    const ofIRedMail = paths.find((path) => basename(path) === 'dovecot.sieve');
    return loose.find(isHidden) ?? ofIRedMail ?? (loose.length === 1 ? loose[0] : undefined);
  }
}

/** A mailbox has one active script, so ISPConfig's sequence becomes a script that includes each of them. */
function withIspConfig(files: readonly ScriptFile[], activePath: string | undefined) {
  const active = files.find(({ path }) => path === activePath);
  const called = (name: string) => files.find(({ path }) => basename(path) === name);
  const sequence = [...new Set([called(ISPCONFIG.before), active, called(ISPCONFIG.after)])].flatMap(
    (each) => each ?? [],
  );
  const [first] = sequence;
  if (first === undefined || sequence.length === 1) return { files, active: first };
  const lines = ['require "include";', ...sequence.map(({ name }) => `include ${quotedString(name)};`), ''];
  const all = { path: dirname(first.path), name: 'ispconfig-all', text: lines.join('\r\n') };
  return { files: [...files, all], active: all };
}

async function bringOne({ path, name, text }: ScriptFile & RewrittenScript, wasActive: boolean, run: ImportRun) {
  const { port, before } = run;
  const owner = nameInRequests(run.target);
  const scripts = await withRetries(port.rest, () => call(port, ruleMethods.scripts, { owner }));
  const known = findScript(scripts, name);
  const earlier = before.scripts.get(name);
  const skipped = (outcome: string) => ({ outcome, isStored: false });
  if (known?.text === text) return skipped(`the mailbox has this script already, as ${name}`);
  if (known === undefined && earlier?.sha256 === checksumOf(text))
    return skipped('this script was not imported again: it has been removed or renamed since the last import');
  if (known !== undefined && (earlier?.path !== path || earlier.sha256 !== checksumOf(known.text)))
    return skipped(`this script was not imported: the mailbox has another one called ${name}`);
  const isActive = wasActive && !scripts.some((each) => each.isActive);
  const script = { owner, name, text, ...(known === undefined ? { isActive } : {}) };
  await withRetries(port.rest, () => call(port, ruleMethods.importScript, script));
  before.scripts.set(name, { path, sha256: checksumOf(text) });
  before.save();
  const added = `this script was imported as ${name}, and is ${isActive ? 'active' : 'not active'}`;
  return { outcome: known === undefined ? added : `this script has changed, and ${name} was updated`, isStored: true };
}

function checksumOf(text: string): string {
  return sha256(Buffer.from(text)).toString('hex');
}

function nameOf(path: string): string {
  return basename(path).replace(ENDING, '').replace(/^\./, '') || 'imported';
}
