/** NOTIFY (RFC 5465 3.1). Pending updates of the selected folder are sent before its OK. */
import { defineCommand } from '../command.ts';
import { readEventFilters } from '../notify/event-filters.ts';

export const notify = defineCommand({
  name: 'NOTIFY',
  parse: (args, limits) => ({ wishes: readEventFilters(args, limits), said: args.spelled() }),
  run: async ({ notifier }, { wishes, said }) => {
    await notifier.set(wishes, said);
    return {};
  },
});
