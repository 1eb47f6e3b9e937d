/** Get-Queue: queued mail, by domain for external recipients and by hub for local ones. */
import { z } from 'zod';
import { canonicalDomain } from '../../../mail/address.ts';
import { declareCommand, type Row } from '../../command.ts';
import { queueIdentity } from '../mailflow-parameters.ts';
import { listQueues, queueColumns, queueRow } from '../outgoing-mail.ts';
import { unlessNoneServes, waitingMail } from '../waiting-mail.ts';

export const getQueue = declareCommand({
  name: 'Get-Queue',
  synopsis: 'Shows the mail queues.',
  description:
    'Shows a queue for each domain that has unsent mail or is suspended: how much is queued, why, and until when. Mail for local users is queued only while no copy accepts it or a mailbox is full; its hub then has a queue for the storage group.',
  parameters: () => z.strictObject({ Identity: queueIdentity.optional() }),
  permission: 'View-Only Administrator',
  confinedTo: 'domains',
  columns: queueColumns,
  examples: [{ line: 'Get-Queue', what: 'Lists them.' }],
  handler: async (context, { Identity: identity }) => {
    // Hubs count by storage group, not by recipient.
    const waiting = context.caller.domains === undefined ? await waitingMail(context) : [];
    const leaving = await unlessNoneServes(context, waiting, async () => (await listQueues(context)).map(queueRow));
    const isMeant = (row: Row): boolean =>
      identity === undefined || canonicalDomain(String(row['Identity'])) === canonicalDomain(identity);
    return [...leaving, ...waiting].filter(isMeant);
  },
});
