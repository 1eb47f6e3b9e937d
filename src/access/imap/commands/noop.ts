/** NOOP (RFC 3501 6.1.2). Clients use it to poll: pending updates are sent before its OK. */
import { defineCommand, nothing } from '../command.ts';

export const noop = defineCommand({ name: 'NOOP', parse: nothing, run: () => ({}) });
