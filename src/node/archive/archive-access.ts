/** The archive that the register names, with its secrets opened. */
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import type { ArchiveAccess } from '../../host/archive/open-archive.ts';
import { openSetting } from '../roles/sealed-setting.ts';

/** Throws as openSetting does. */
export function accessOf(
  record: Omit<ArchiveRecord, 'history' | 'keepMs' | 'sinceMs'>,
  dataFolder: string,
): ArchiveAccess {
  const { to, endpoint, region, accessKeyId, sealedSecret, sealedKey } = record;
  const address = {
    to,
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
    ...(accessKeyId !== undefined && { accessKeyId }),
    ...(sealedSecret !== undefined && { secretAccessKey: openSetting(dataFolder, sealedSecret) }),
  };
  return { address, key: openSetting(dataFolder, sealedKey) };
}
