/** The mail that is in the inboxes at the start. Each message has many recipients, so that it is stored quickly. */
import type { MixedMail } from '../size-mail.ts';
import { addressOf } from './protocol.ts';

/** More than the webmail's first page. */
const INBOX_MESSAGES = 60;
const TEAM_SIZE = 100;

/** The numbers of the users, in teams that have the same mail. */
export function teamsOf(users: number): number[][] {
  const numbers = Array.from({ length: users }, (_, number) => number);
  return [...Map.groupBy(numbers, (number) => Math.floor(number / TEAM_SIZE)).values()];
}

export function* oldMailOf([first = 0]: readonly number[], mail: MixedMail): Generator<Buffer> {
  for (let turn = 0; turn < INBOX_MESSAGES; turn++) yield mail.message(first * INBOX_MESSAGES + turn, addressOf(first));
}
