/** The storage group that the demo looks after. People may have made others since, or removed the one that it made. */
import type { Row } from '../../admin/command.ts';
import { present } from '../../base/assert.ts';
import type { AdminClient } from '../shell/admin-client.ts';
import { STORAGE_GROUP } from './specification.ts';

/** As Get-StorageGroup shows it now. */
export async function firstGroup(client: AdminClient): Promise<Row> {
  const { rows } = await client.run({ command: 'Get-StorageGroup', parameters: {} });
  return present(rows.find((row) => row['Name'] === STORAGE_GROUP) ?? rows[0], 'A cluster has a storage group');
}
