/** Local mail that is queued on hubs, because no copy accepts it or a mailbox is full. */
import { isProblem } from '../../base/problem.ts';
import type { Row } from '../command.ts';
import type { AdminContext, QueueTraffic } from '../context.ts';

/** Rows in the form of `queueColumns`. Hubs that do not respond are left out, since their queues are unknown. */
export async function waitingMail(context: AdminContext): Promise<readonly Row[]> {
  const conditions = await context.hostConditions();
  return conditions.flatMap(({ host, doors: frontEnds }) =>
    frontEnds
      .flatMap(({ traffic }) => traffic?.queues ?? [])
      .filter(({ messages }) => messages > 0)
      .map((queue) => waitingRow(host, queue)),
  );
}

function waitingRow(host: string, { storageGroup, messages, exposedMessages }: QueueTraffic): Row {
  const why = 'no copy has accepted it yet, or a mailbox is full';
  return {
    Identity: `${host}\\${storageGroup}`,
    Status: 'Retry',
    MessageCount: messages,
    NextRetryTime: null,
    LastError: exposedMessages === 0 ? why : `${why}; messages on this disk only: ${exposedMessages}`,
  };
}

/**
 * Outgoing mail is stored in the copies. While none is active, the mail that waits for them on the hubs is still shown.
 */
export async function unlessNoneServes(
  context: AdminContext,
  waiting: readonly Row[],
  leaving: () => Promise<readonly Row[]>,
): Promise<readonly Row[]> {
  try {
    return await leaving();
  } catch (error) {
    if (waiting.length === 0 || !isProblem(error, 'NotActive')) throw error;
    context.reportProgress(
      'Mail for other domains is not shown: it is stored on the copies, and none of them is active.',
    );
    return [];
  }
}
