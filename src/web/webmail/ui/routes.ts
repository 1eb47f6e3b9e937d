/** The mail view's URLs: `#mail?account=…&folder=…&search=…&thread=…`. Other fragments belong to the settings. */

const KEYS = ['account', 'folder', 'search', 'thread'] as const;

/** The defaults are the user's own account and its inbox. */
export type Route = { readonly [Key in (typeof KEYS)[number]]?: string | undefined };

export function parseRoute(hash: string): Route | undefined {
  if (!/^(#?$|#mail(\?|$))/.test(hash)) return undefined;
  const values = new URLSearchParams(hash.slice('#mail'.length));
  return Object.fromEntries(KEYS.flatMap((key) => (values.get(key) ? [[key, values.get(key)!]] : [])));
}

export function routeUrl(route: Route): string {
  const query = new URLSearchParams(KEYS.flatMap((key) => (route[key] ? [[key, route[key]]] : []))).toString();
  return query === '' ? '#mail' : `#mail?${query}`;
}

export function navigate(route: Route, how: 'pushState' | 'replaceState' = 'pushState'): void {
  if (routeUrl(route) === location.hash) return;
  history[how](null, '', routeUrl(route));
  // The browser's own event comes later, and a quick second key would still act on the old conversation.
  dispatchEvent(new Event('hashchange'));
}
