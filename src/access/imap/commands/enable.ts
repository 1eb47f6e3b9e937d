/** ENABLE (RFC 5161). Unknown names are ignored. It is accepted after SELECT too, which section 3.1 allows. */
import { defineCommand } from '../command.ts';
import { enableCondstore } from '../selected-folder.ts';

export const enable = defineCommand({
  name: 'ENABLE',
  parse: (args) => {
    const names = [args.keyword()];
    while (!args.atEnd) names.push(args.keyword());
    return new Set(names);
  },
  run: (session, names) => {
    const { enabled, out } = session;
    const told: string[] = [];
    if (names.has('CONDSTORE') || names.has('QRESYNC')) {
      if (!enabled.condstore) told.push('CONDSTORE');
      enableCondstore(session);
    }
    if (names.has('QRESYNC') && !enabled.qresync) {
      told.push('QRESYNC');
      enabled.qresync = true;
    }
    if (names.has('UTF8=ACCEPT')) {
      told.push('UTF8=ACCEPT');
      enabled.utf8 = true;
    }
    if (names.has('IMAP4REV2')) {
      told.push('IMAP4rev2');
      enabled.utf8 = enabled.rev2 = true;
    }
    out.text(`* ${['ENABLED', ...told].join(' ')}\r\n`);
    return {};
  },
});
