/** Lists the register's encrypted fields in one place, so that a change of keys misses none. */
import type { ArchiveRecord } from '../register/archive-record.ts';
import type { RegisterDocument } from '../register/register-document.ts';

/** Maps a sealed value to the value that replaces it. */
export type Reseal = (sealed: string) => string;

const ARCHIVE_FIELDS = ['sealedKey', 'sealedSecret', 'sealedToken'] as const;
const ALERT_FIELDS = ['sealedRelayPassword', 'sealedWebhook', 'sealedCommand'] as const;

/** The fields that a witness must not open. Returns `document` itself if none changes. The version stays. */
export function mapSecrets(document: RegisterDocument, reseal: Reseal): RegisterDocument {
  const { archive, transport, restored } = document;
  const restoredArchive = restored?.archive && mapArchiveSecrets(restored.archive, reseal);
  return withChanges(document, {
    ...(archive && { archive: mapArchiveSecrets(archive, reseal) }),
    ...(transport && { transport: mapFields(transport, ['sealedSpamPassword'], reseal) }),
    ...(restored && restoredArchive && { restored: withChanges(restored, { archive: restoredArchive }) }),
  });
}

/** The alert destinations, which a witness opens too. Otherwise like `mapSecrets`. */
export function mapAlertSecrets(document: RegisterDocument, reseal: Reseal): RegisterDocument {
  const { alerts } = document;
  return withChanges(document, { ...(alerts && { alerts: mapFields(alerts, ALERT_FIELDS, reseal) }) });
}

export function mapArchiveSecrets<R extends Partial<ArchiveRecord>>(archive: R, reseal: Reseal): R {
  return mapFields(archive, ARCHIVE_FIELDS, reseal);
}

function mapFields<N extends string, R extends Partial<Record<N, string>>>(
  record: R,
  names: readonly N[],
  reseal: Reseal,
): R {
  const entries = names.flatMap((name) => {
    const sealed: string | undefined = record[name];
    return sealed ? [[name, reseal(sealed)]] : [];
  });
  return withChanges(record, Object.fromEntries(entries));
}

function withChanges<R extends object>(record: R, changes: Partial<R>): R {
  const isSame = Object.entries(changes).every(([name, value]) => record[name as keyof R] === value);
  return isSame ? record : { ...record, ...changes };
}
