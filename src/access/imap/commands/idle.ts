/** IDLE (RFC 2177). Pending updates are sent before the `+`, and session.ts handles the idle state. */
import { defineCommand, nothing } from '../command.ts';

export const idle = defineCommand({ name: 'IDLE', parse: nothing, run: () => ({ next: 'idle' }) });
