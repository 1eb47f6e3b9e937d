/**
 * The webmail's URLs: `#mail?account=…&folder=…&label=…&search=…&thread=…`, `#calendar?…` and `#contacts?…`. Other
 * fragments belong to the settings.
 */

export type Section = 'mail' | 'calendar' | 'contacts';

/** Undefined for the settings. */
export function sectionOf(hash: string): Section | undefined {
  return /^#?$/.test(hash) ? 'mail' : (/^#(mail|calendar|contacts)(\?|$)/.exec(hash)?.[1] as Section | undefined);
}

const KEYS = ['account', 'folder', 'label', 'search', 'thread'] as const;

/** The defaults are the user's own account and its inbox. */
export type Route = { readonly [Key in (typeof KEYS)[number]]?: string | undefined };

export function parseRoute(hash: string): Route | undefined {
  if (sectionOf(hash) !== 'mail') return undefined;
  const values = new URLSearchParams(hash.slice('#mail'.length));
  return Object.fromEntries(KEYS.flatMap((key) => (values.get(key) ? [[key, values.get(key)!]] : [])));
}

export function routeUrl(route: Route): string {
  const query = new URLSearchParams(KEYS.flatMap((key) => (route[key] ? [[key, route[key]]] : []))).toString();
  return query === '' ? '#mail' : `#mail?${query}`;
}

export function navigate(route: Route, how: 'pushState' | 'replaceState' = 'pushState'): void {
  navigateTo(routeUrl(route), how);
}

export function navigateTo(hash: string, how: 'pushState' | 'replaceState' = 'pushState'): void {
  if (hash === location.hash) return;
  history[how](null, '', hash);
  // The browser's own event comes later, and a quick second key would still act on the old conversation.
  dispatchEvent(new Event('hashchange'));
}
