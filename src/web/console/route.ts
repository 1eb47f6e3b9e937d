/** The part of the address after the #. It names the page, so that bookmarks and the Back button work. */

/** Text by parameter name, as typed in a form. */
export type Typed = Readonly<Record<string, string>>;

export interface Route {
  readonly page: string;
  /** The user, group, domain or command that the page shows; empty for a list. */
  readonly detail: string;
  readonly query: Typed;
}

export function addressOf(page: string, detail = '', query: Typed = {}): string {
  const path = detail === '' ? '' : `/${encodeURIComponent(detail).replaceAll('%40', '@')}`;
  const search = new URLSearchParams(Object.entries(query).filter(([, text]) => text !== '')).toString();
  return `#${page}${path}${search === '' ? '' : `?${search}`}`;
}

export function parseRoute(address: string): Route {
  const [, page = '', detail = '', search = ''] = /^#([^/?]*)\/?([^?]*)\??(.*)$/.exec(address) ?? [];
  return { page, detail: decoded(detail), query: Object.fromEntries(new URLSearchParams(search)) };
}

/** An address typed by hand may contain a lone percent sign. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
