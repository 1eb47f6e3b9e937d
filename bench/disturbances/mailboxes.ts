/** The large mailboxes that several disturbances share. Each is filled by the first that needs it. */
import { MAX_FOLDERS_PER_MAILBOX, MAX_GROUP_RECIPIENTS } from '../../src/store/limits.ts';
import { LINE } from './messages.ts';
import { imap, literal, type Place, run, times, userWith } from './place.ts';

export const STAFF = times(MAX_GROUP_RECIPIENTS, (number) => `staff${number}@example.test`);
/** Leaves room for the standard folders, and for those that disturbances add. */
const TREE_FOLDERS = MAX_FOLDERS_PER_MAILBOX - 20;

/** An inbox of 100,000 messages. The first half is one thread, as deep as it is large. */
export function manyMessages(place: Place): Promise<Place> {
  const mailOf = (number: number): string => {
    const ids = `Message-ID: <${number + 1}@bench.test>\r\n${number < 50_000 ? `References: <${number}@bench.test>\r\n` : ''}`;
    return literal(`From: ${number % 997}@bench.test\r\nSubject: Re: ${number}\r\n${ids}\r\n${LINE}`);
  };
  const appendOf = (batch: number) => `APPEND INBOX${times(1_000, (index) => mailOf(1_000 * batch + index)).join('')}`;
  return userWith(place, 'messages', (own) => imap(own, times(100, appendOf)));
}

export function manyFolders(place: Place): Promise<Place> {
  const names = times(TREE_FOLDERS, (number) => `Tree/Folder${number}`);
  return userWith(place, 'folders', (own) =>
    imap(
      own,
      names.flatMap((name) => [`CREATE ${name}`, `SUBSCRIBE ${name}`]),
    ),
  );
}

/** Creates the mailboxes of STAFF. */
export function withStaff(place: Place): Promise<Place> {
  return userWith(place, 'boss', () => run(place, 'New-Mailbox', { FromCsv: ['EmailAddress', ...STAFF].join('\n') }));
}
