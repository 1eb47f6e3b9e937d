/** The JMAP objects and responses that the page reads (RFC 8620 and 8621). */

export type IdSet = Readonly<Record<string, boolean>>;

export interface Session {
  readonly username: string;
  readonly state: string;
  readonly capabilities: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  readonly accounts: Readonly<Record<string, Account>>;
  readonly primaryAccounts: Readonly<Record<string, string>>;
  readonly apiUrl: string;
  readonly uploadUrl: string;
  readonly downloadUrl: string;
  readonly eventSourceUrl: string;
}

export interface Account {
  readonly name: string;
  readonly isPersonal: boolean;
  readonly isReadOnly: boolean;
  readonly accountCapabilities: Session['capabilities'];
}

export type Right =
  | 'mayReadItems'
  | 'mayAddItems'
  | 'mayRemoveItems'
  | 'maySetSeen'
  | 'maySetKeywords'
  | 'mayCreateChild'
  | 'mayRename'
  | 'mayDelete';

/** A folder. */
export interface Mailbox {
  readonly id: string;
  readonly name: string;
  readonly parentId: string | null;
  readonly role: string | null;
  readonly sortOrder: number;
  readonly totalEmails: number;
  readonly unreadEmails: number;
  readonly myRights: Readonly<Record<Right, boolean>>;
}

export interface EmailAddress {
  readonly name: string | null;
  readonly email: string;
}

/** The properties that the cache holds. */
export interface EmailSummary {
  readonly id: string;
  readonly threadId: string;
  readonly mailboxIds: IdSet;
  readonly keywords: IdSet;
  readonly messageId: readonly string[] | null;
  readonly from: readonly EmailAddress[] | null;
  readonly to: readonly EmailAddress[] | null;
  readonly subject: string | null;
  readonly receivedAt: string;
  readonly preview: string;
  readonly hasAttachment: boolean;
  readonly size?: number;
}

export interface BodyPart {
  readonly partId: string | null;
  readonly blobId: string | null;
  readonly size: number;
  readonly name: string | null;
  readonly type: string;
  readonly disposition: string | null;
  readonly cid: string | null;
}

/** What Email/get returns by default. */
export interface Email extends EmailSummary {
  readonly blobId: string;
  readonly size: number;
  readonly inReplyTo: readonly string[] | null;
  readonly references: readonly string[] | null;
  readonly sender: readonly EmailAddress[] | null;
  readonly cc: readonly EmailAddress[] | null;
  readonly bcc: readonly EmailAddress[] | null;
  readonly replyTo: readonly EmailAddress[] | null;
  readonly sentAt: string | null;
  readonly bodyValues: Readonly<Record<string, { readonly value: string; readonly isTruncated: boolean }>>;
  readonly textBody: readonly BodyPart[];
  readonly htmlBody: readonly BodyPart[];
  readonly attachments: readonly BodyPart[];
}

export type Invocation = readonly [method: string, args: object, callId: string];

export interface GetResponse<T> {
  readonly state: string;
  readonly list: readonly T[];
  readonly notFound: readonly string[];
}

export interface QueryResponse {
  readonly queryState: string;
  readonly ids: readonly string[];
  readonly position: number;
  readonly total?: number;
  /** An extension: how many messages have attachments that a search has left out. */
  readonly unsearchedAttachments?: { readonly pending: number; readonly unreadable: number };
}

export interface SetError {
  readonly type: string;
  readonly description?: string | null;
  readonly properties?: readonly string[];
  readonly existingId?: string;
}

export interface SetResponse<T = { readonly id: string }> {
  readonly newState: string;
  readonly created?: Readonly<Record<string, T>> | null;
  readonly updated?: Readonly<Record<string, unknown>> | null;
  readonly destroyed?: readonly string[] | null;
  readonly notCreated?: Readonly<Record<string, SetError>> | null;
  readonly notUpdated?: Readonly<Record<string, SetError>> | null;
  readonly notDestroyed?: Readonly<Record<string, SetError>> | null;
}
