/** Finds the cluster's data folder when --data is not given. */
import { existsSync } from 'node:fs';

/** The demo's data folder, relative to the working directory. */
export const DEFAULT_DATA_FOLDER = '.holdfast-demo';
/** Where the package's service has the folder of its host. */
export const SERVICE_DATA_FOLDER = '/var/lib/holdfast';

/** For commands: a demo that was started here, else this machine's own host. */
export function nearestDataFolder(): string {
  return !existsSync(DEFAULT_DATA_FOLDER) && existsSync(SERVICE_DATA_FOLDER)
    ? SERVICE_DATA_FOLDER
    : DEFAULT_DATA_FOLDER;
}
