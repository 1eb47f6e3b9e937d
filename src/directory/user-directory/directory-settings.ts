/** Fetches the settings of the user directory. Every storage group has them, so one active copy is enough. */
import type { ResponseOf } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { tryActive } from '../../copy-api/client/try-active.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';

/** `settings` is null if no user directory is configured. */
export type HeardSettings = ResponseOf<typeof settingsMethods.userDirectorySettings>;

/**
 * Undefined if no copy can respond now. Settings older than `knownVersion` come from a storage group that is behind.
 */
export async function fetchDirectorySettings(
  finders: readonly CopyFinder[],
  knownVersion = 0,
): Promise<HeardSettings | undefined> {
  const first = Promise.withResolvers<HeardSettings>();
  const noting = async (finder: CopyFinder): Promise<HeardSettings | undefined> => {
    const heard = await tryActive(finder, settingsMethods.userDirectorySettings, undefined);
    // The first current response wins, so that a copy that hangs delays nothing.
    if (heard?.version !== undefined && heard.version >= knownVersion) first.resolve(heard);
    return heard;
  };
  const all = Promise.all(finders.map(noting)).then((responses) =>
    knownVersion > 0 ? undefined : unversioned(responses),
  );
  return await Promise.race([first.promise, all]);
}

/** A new storage group has no settings yet, so "no directory" counts only if all storage groups report it. */
function unversioned(responses: readonly (HeardSettings | undefined)[]): HeardSettings | undefined {
  return (
    responses.find((response) => response?.settings) ?? (responses.includes(undefined) ? undefined : { settings: null })
  );
}
