/**
 * `agreed.json` holds the configuration that is in effect. An administrator may edit holdfast.yaml at any time, so
 * processes that start meanwhile use this file, and the difference at the host's next start is the requested edit. A
 * command changes both files, so that a host that was down never mistakes its old holdfast.yaml for an edit.
 */
import { existsSync, readFileSync } from 'node:fs';
import * as v from 'valibot';
import { decodeCheckedJson, encodeCheckedJson } from '../../base/checked-json.ts';
import { isProblem } from '../../base/problem.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import { type HostConfig, loadConfig, loadWrittenConfig, parseConfig } from '../../platform/config/config.ts';
import { replaceFileOnPool } from '../../platform/disk/synced-files.ts';

export interface Agreed {
  readonly config: HostConfig;
  /** Edits that were refused, with the reason, by their command line: they are not tried again. */
  readonly refused: Readonly<Record<string, string>>;
  /** This host is elsewhere than before, and the register does not say so yet. */
  readonly hasMoved: boolean;
}

const noteSchema = v.strictObject({
  format: v.literal(1),
  config: v.record(v.string(), v.unknown()),
  refused: v.record(v.string(), v.string()),
  hasMoved: v.boolean(),
});

/**
 * Undefined: there is none for the host in `written`, it is damaged or of another version. Then the file counts, as it
 * is.
 */
export function readAgreed(dataFolder: string, written: HostConfig): Agreed | undefined {
  const path = hostFiles.agreed(dataFolder);
  if (!existsSync(path)) return undefined;
  const note = v.safeParse(noteSchema, decodeCheckedJson(readFileSync(path)));
  if (!note.success) return undefined;
  const { refused, hasMoved } = note.output;
  try {
    const config = parseConfig(JSON.stringify(note.output.config), path);
    const isOurs = config.host === written.host && config.cluster.id === written.cluster.id;
    return isOurs ? { config, refused, hasMoved } : undefined;
  } catch (error) {
    if (!isProblem(error)) throw error;
    return undefined;
  }
}

export function writeAgreed(dataFolder: string, { config, refused, hasMoved }: Agreed): Promise<void> {
  return replaceFileOnPool(hostFiles.agreed(dataFolder), encodeCheckedJson({ format: 1, config, refused, hasMoved }));
}

/** What is not given stays. */
export function changeAgreed(dataFolder: string, change: Partial<Agreed> & Pick<Agreed, 'config'>): Promise<void> {
  const { refused, hasMoved } = readAgreed(dataFolder, change.config) ?? { refused: {}, hasMoved: false };
  return writeAgreed(dataFolder, { refused, hasMoved, ...change });
}

/** For the processes of a host's roles: what is the host's own is read from the file. Problem as of loadConfig */
export function loadAgreedConfig(dataFolder: string): HostConfig {
  const written = loadWrittenConfig(dataFolder);
  const agreed = readAgreed(dataFolder, written);
  if (agreed === undefined) return loadConfig(dataFolder);
  const { hosts, networks, witness, quorumDisk, clusteredMailboxServer, acceptedDomains } = agreed.config;
  return { ...written, hosts, networks, witness, quorumDisk, clusteredMailboxServer, acceptedDomains };
}
