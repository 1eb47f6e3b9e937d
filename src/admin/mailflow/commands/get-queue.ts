/** Get-Queue: mail that waits: for other domains, by domain, and for people here, by hub. */
import { z } from 'zod';
import { canonicalDomain } from '../../../mail/address.ts';
import { declareCommand, type Row } from '../../command.ts';
import { listQueues, queueColumns, queueIdentity, queueRow } from '../outgoing-mail.ts';
import { unlessNoneServes, waitingMail } from '../waiting-mail.ts';

export const getQueue = declareCommand({
  name: 'Get-Queue',
  synopsis: 'Shows where mail waits.',
  description:
    'Shows a queue for each domain to which mail has still to be sent, and each one that is suspended: how much waits, why, and until when. Mail for people here waits only while no copy takes it, or while a mailbox has no room: then its hub has a queue for the storage group.',
  parameters: () => z.strictObject({ Identity: queueIdentity.optional() }),
  permission: 'View-Only Administrator',
  columns: queueColumns,
  examples: [{ line: 'Get-Queue', what: 'Lists them.' }],
  handler: async (context, { Identity: identity }) => {
    const waiting = await waitingMail(context);
    const leaving = await unlessNoneServes(context, waiting, async () => (await listQueues(context)).map(queueRow));
    const isMeant = (row: Row): boolean =>
      identity === undefined || canonicalDomain(String(row['Identity'])) === canonicalDomain(identity);
    return [...leaving, ...waiting].filter(isMeant);
  },
});
