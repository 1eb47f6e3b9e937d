/** Reads the ways to leave a mailing list from List-Unsubscribe (RFC 2369). The sender has chosen them. */

export interface Unsubscribe {
  readonly mailto: string | undefined;
  readonly page: URL | undefined;
}

/** A page on `ownHost` is refused, because it would open with the user's session. */
export function unsubscribeOptions(field: string, ownHost: string): Unsubscribe | undefined {
  const text = field.replace(/\s+/g, '');
  const given = text.includes('<') ? [...text.matchAll(/<([^<>]+)>/g)].map(([, url = '']) => url) : [text];
  const urls = given.flatMap((url) => URL.parse(url) ?? []);
  const mailto = urls.find(({ protocol, pathname }) => protocol === 'mailto:' && /@|%40/.test(pathname))?.href;
  const pages = urls.filter((url) => /^https?:$/.test(url.protocol) && url.hostname !== ownHost && url.username === '');
  const page = pages.find(({ protocol }) => protocol === 'https:') ?? pages[0];
  return mailto || page ? { mailto, page } : undefined;
}
