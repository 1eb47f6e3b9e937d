/** Finds the cluster's data folder when --data is not given. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { shellWord } from '../../base/text/shell-word.ts';

/** The demo's data folder, relative to the working directory. */
export const DEFAULT_DATA_FOLDER = '.holdfast-demo';
/** The data folder of the service that the package installs. */
export const SERVICE_DATA_FOLDER = '/var/lib/holdfast';

/** The default folder for commands: that of a demo that was started here, else that of this machine's host. */
export function nearestDataFolder(): string {
  return !existsSync(DEFAULT_DATA_FOLDER) && existsSync(SERVICE_DATA_FOLDER)
    ? SERVICE_DATA_FOLDER
    : DEFAULT_DATA_FOLDER;
}

/** What a printed command needs in order to find `folder`, if it would otherwise use `defaultFolder`. */
export function dataOption(folder: string, defaultFolder = DEFAULT_DATA_FOLDER): string {
  return folder === resolve(defaultFolder) ? '' : ` --data ${shellWord(folder)}`;
}
