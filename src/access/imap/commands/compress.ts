/** COMPRESS (RFC 4978). The front end compresses, starting where the resume state says so. */
import { defineCommand } from '../command.ts';
import { CommandRefused } from '../errors.ts';
import { ImapSyntaxError } from '../wire/token.ts';

export const compress = defineCommand({
  name: 'COMPRESS',
  announcement: 'nothing',
  parse: (args) => {
    if (args.keyword() !== 'DEFLATE') throw new ImapSyntaxError('Unknown compression algorithm');
  },
  run: ({ enabled, frontCompresses, selected }) => {
    if (!frontCompresses) throw new ImapSyntaxError('Unknown command');
    if (enabled.compressed) throw new CommandRefused('COMPRESSIONACTIVE', 'DEFLATE is active');
    if (selected !== undefined && selected.resumeState() === undefined)
      throw new CommandRefused('CANNOT', 'Close the folder first');
    return { next: 'compress' };
  },
});
