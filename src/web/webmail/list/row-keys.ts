/** A row stands for a conversation or for one of its messages. Its key, which the URL holds too, says which. */
import type { EmailState } from '../client/patches.ts';

type Ids = Pick<EmailState, 'id' | 'threadId'>;

/** A JMAP id has no dot. */
export function keyOf({ id, threadId }: Ids, isThreaded: boolean): string {
  return isThreaded ? threadId : `${threadId}.${id}`;
}

export function threadIdOf(key: string): string {
  return key.split('.')[0]!;
}

export function belongsTo(email: Ids, key: string | undefined): boolean {
  return key === email.threadId || key === keyOf(email, false);
}
