/** What the frame passes to the conversation view and to the composer. */
import type { EmailSummary } from './client/types.ts';

/** `move` asks for the folder. `delete` moves to the trash, and from there deletes for good after a question. */
export type MailAction =
  'archive' | 'delete' | 'move' | 'copy' | 'junk' | 'notJunk' | 'read' | 'unread' | 'flag' | 'unflag';

/** These show their result at once, offer undo, and report their own errors. */
export interface MessageActions {
  /** Whether the action would change something, and the folders' rights allow it. */
  readonly can: (action: MailAction, emails: readonly EmailSummary[]) => boolean;
  readonly run: (action: MailAction, emails: readonly EmailSummary[]) => void;
  /** Undefined in a shared account: the block list applies only to the user's own mail. */
  readonly blockSender: ((email: EmailSummary) => void) | undefined;
}

export interface ConversationProps {
  readonly accountId: string;
  /** Oldest first, never empty, and live. The frame marks them as read after the first render. */
  readonly emails: readonly EmailSummary[];
  /** The email that a search has found. */
  readonly matchId: string | undefined;
  /** The words and phrases to highlight. */
  readonly terms: readonly string[];
  readonly actions: MessageActions;
}

export type ComposeRequest =
  | { readonly mode: 'new'; readonly accountId: string }
  | { readonly mode: 'mailto'; readonly url: string }
  | {
      readonly mode: 'reply' | 'replyAll' | 'forward' | 'forwardAttached' | 'draft';
      readonly accountId: string;
      readonly emailId: string;
      /** For a draft: the time for which it was scheduled. */
      readonly plannedAt?: string;
    };
