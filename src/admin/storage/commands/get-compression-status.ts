/** Get-CompressionStatus: what compression saves on each copy, and the old mail that is left to convert. */
import { z } from 'zod';
import { isProblem } from '../../../base/problem.ts';
import { declareCommand, type Row } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { selectStorageGroups } from '../../objects.ts';
import { storageGroupIdentity } from '../../parameters/schemas.ts';
import { storageMethods } from '../../storage-methods.ts';

export const getCompressionStatus = declareCommand({
  name: 'Get-CompressionStatus',
  synopsis: 'Shows how much space compression saves on each copy.',
  description:
    'Measures the mail of every copy, active or passive, and changes nothing. `SavedBytes` is what compression saves now. If `UnconvertedMessages` is above 0, the copy still has old mail that was stored uncompressed, and `Optimize-StorageGroupCopy -Compress` can convert it. Messages under 1 KiB are never converted, and are not counted there. A message with several recipients counts once, and deleted items count until they are purged. Each copy reads one table of its database in the background, but no mail, so a large one can take some seconds. The figures can be a second old.',
  parameters: () => z.strictObject({ Identity: storageGroupIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'StorageGroupName', type: 'text', description: 'The storage group.' },
    { name: 'Server', type: 'text', description: 'The host of the copy.' },
    { name: 'ActiveCopy', type: 'boolean', description: 'It is the active copy.' },
    { name: 'MessageBytes', type: 'number', description: 'The size of all messages, uncompressed.' },
    { name: 'StoredMessageBytes', type: 'number', description: 'The space that they take in the packs.' },
    { name: 'SavedBytes', type: 'number', description: 'The difference, or 0 if the packs take more.' },
    { name: 'UnconvertedMessages', type: 'number', description: 'Old messages that `-Compress` would convert.' },
    { name: 'UnconvertedBytes', type: 'number', description: 'Their size.' },
    { name: 'Error', type: 'text', description: 'Why the copy could not be measured. Its figures are then empty.' },
  ],
  table: ['StorageGroupName', 'Server', 'MessageBytes', 'SavedBytes', 'UnconvertedMessages', 'Error'],
  examples: [{ line: 'Get-CompressionStatus', what: 'Measures every copy of every storage group.' }],
  handler: async (context, { Identity: identity }) => {
    const register = await context.register();
    const rows: Row[] = [];
    // One storage group at a time, so that no host reads all its databases at once.
    for (const { name, shownName, record } of selectStorageGroups(register, { identity, server: undefined })) {
      const measured = record.copies.map(async (host) => ({
        StorageGroupName: shownName,
        Server: host,
        ActiveCopy: host === record.active,
        ...(await sizeFields(context, name, host)),
      }));
      rows.push(...(await Promise.all(measured)));
    }
    return rows;
  },
});

async function sizeFields(context: AdminContext, storageGroup: string, host: string): Promise<Row> {
  try {
    const sizes = await context.askHost(host, storageMethods.measure, { storageGroup });
    return {
      MessageBytes: sizes.logicalBytes,
      StoredMessageBytes: sizes.storedBytes,
      SavedBytes: Math.max(0, sizes.logicalBytes - sizes.storedBytes),
      UnconvertedMessages: sizes.unframedBodies,
      UnconvertedBytes: sizes.unframedBytes,
      Error: null,
    };
  } catch (error) {
    if (!isProblem(error)) throw error;
    const sizes = { MessageBytes: null, StoredMessageBytes: null, SavedBytes: null };
    return { ...sizes, UnconvertedMessages: null, UnconvertedBytes: null, Error: error.message };
  }
}
