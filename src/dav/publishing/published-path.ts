/** The path of a published calendar. It has the mailbox's GUID, so any front end finds it after a rename or a move. */

export const PUBLISHED_PREFIX = '/published/';
export const SECRET_BYTES = 24;

export interface PublishedKey {
  /** The GUID of the mailbox. */
  readonly owner: string;
  readonly secret: string;
}

export function publishedPath({ owner, secret }: PublishedKey): string {
  return `${PUBLISHED_PREFIX}${owner}/${secret}.ics`;
}

/** It ignores a query, which users append to make a subscriber fetch the file again. */
export function parsePublishedPath(url: string): PublishedKey | undefined {
  const [, owner, secret] = /^\/published\/([0-9a-f]{32})\/([0-9a-f]{48})\.ics(?:$|\?)/.exec(url) ?? [];
  return owner === undefined || secret === undefined ? undefined : { owner, secret };
}
