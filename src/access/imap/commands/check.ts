/** CHECK (RFC 3501 6.4.1) does nothing, because every acknowledged change is already in the log. */
import { defineCommand, nothing } from '../command.ts';

export const check = defineCommand({ name: 'CHECK', needsSelected: true, parse: nothing, run: () => ({}) });
