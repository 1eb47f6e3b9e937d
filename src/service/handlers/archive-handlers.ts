/** A node's handlers for the archive commands (admin/archive/archive-methods.ts). */
import { archiveMethods } from '../../admin/archive/archive-methods.ts';
import type { Clock } from '../../base/clock.ts';
import { Problem } from '../../base/problem.ts';
import { handler, type RequestOf, type ResponseOf } from '../../base/wire/method.ts';
import { accessOf } from '../../platform/archive/archive-access.ts';
import { openForSending } from '../../platform/archive/open-archive.ts';
import { openStore, prepareStore, probeStore } from '../../platform/archive/open-store.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { openSetting, sealSetting } from '../../platform/config/sealed-setting.ts';
import { parseKeyFile } from '../../replication/archive/archive-key.ts';
import {
  hasHistory,
  historiesIn,
  newHistoryId,
  putHistory,
  removeHistory,
} from '../../replication/archive/histories.ts';
import type { Call, RequestHandler } from '../commands/admin-service.ts';
import type { HostCopies } from '../supervision/host-copies.ts';

interface Parts {
  readonly config: Pick<HostConfig, 'cluster'>;
  readonly dataFolder: string;
  readonly clock: Clock;
  readonly copies: Pick<HostCopies, 'remote'>;
}

export function archiveHandlers(parts: Parts): readonly RequestHandler[] {
  const { dataFolder, copies } = parts;
  return [
    handler(archiveMethods.sealKey, ({ fileText, sealedKey }) => {
      const key = parseKeyFile(Buffer.from(fileText), '-KeyFile').toString('hex');
      const isSame = sealedKey !== null && openSetting(dataFolder, sealedKey) === key;
      return { sealedKey: sealSetting(dataFolder, key), isSame };
    }),
    handler(archiveMethods.begin, (place) => beginHistory(parts, place)),
    handler(archiveMethods.reach, (place) => reachHistory(parts, place)),
    handler(archiveMethods.abandon, (place) =>
      removeHistory(openForSending(accessOf(place, dataFolder)), place.history),
    ),
    handler(archiveMethods.drill, ({ storageGroup, copy }, { onProgress }: Call) =>
      copies.remote(storageGroup, copy).testArchive(onProgress),
    ),
  ];
}

async function beginHistory(
  { config, dataFolder, clock }: Parts,
  place: RequestOf<typeof archiveMethods.begin>,
): Promise<ResponseOf<typeof archiveMethods.begin>> {
  const access = accessOf(place, dataFolder);
  await prepareStore(access.address, clock);
  const top = openForSending(access);
  const { histories, unreadable } = await historiesIn(top);
  const [{ family }, cluster] = [place, config.cluster.name];
  const own = histories.filter((each) => each.family === family);
  const parent = own.at(-1);
  // A restore takes the newest history, so this one must sort last even if the clock was ahead before.
  const startedMs = Math.max(Math.floor(clock.wallMs()), (parent?.startedMs ?? 0) + 1);
  const id = newHistoryId(top, startedMs);
  await putHistory(top, { id, cluster, family, startedMs, ...(parent && { parent: parent.id }) });
  return {
    to: openStore(access.address).location,
    history: id,
    sinceMs: startedMs,
    ownHistories: own.length,
    otherClusters: [...new Set(histories.filter((each) => each.family !== family).map((each) => each.cluster))],
    unreadableHistories: unreadable.size,
  };
}

async function reachHistory(
  { dataFolder, clock }: Parts,
  place: RequestOf<typeof archiveMethods.reach>,
): Promise<void> {
  const access = accessOf(place, dataFolder);
  if (!(await hasHistory(openForSending(access), place.history)))
    throw new Problem('ArchiveEmpty', `What this cluster has written to ${place.to} is not visible there.`);
  await probeStore(openStore(access.address, clock), clock);
}
