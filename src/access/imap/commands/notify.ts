/** NOTIFY (RFC 5465 3.1). Pending updates of the selected folder are sent before its OK. */
import { defineCommand } from '../command.ts';
import { notificationOverflow, readEventFilters } from '../notify/event-filters.ts';

export const notify = defineCommand({
  name: 'NOTIFY',
  parse: (args, limits) => ({ wishes: readEventFilters(args, limits), said: args.spelled() }),
  run: async ({ notifier, account, remote }, { wishes, said }) => {
    // The user's own folders cannot be watched from another storage group.
    if (wishes.groups.length > 0 && account.isVisitor) throw notificationOverflow();
    if (wishes.groups.length > 0) await remote.updateGroups();
    await notifier.set(wishes, said);
    return {};
  },
});
