/**
 * The names of copies. A host's first copy of a storage group has the host's name; a further one has a suffix:
 * `mbx01-node1:local`. All state per copy (in sync, acknowledged, suspended) is keyed by this name, so no code needs to
 * know how many copies a host has.
 */

/** The suffix of the second copy on a host. */
export const LOCAL_PLACE = 'local';

/** No host name contains this separator. */
const BEFORE_PLACE = ':';

export function copyName(host: string, place: string | undefined): string {
  return place === undefined ? host : `${host}${BEFORE_PLACE}${place}`;
}

export function hostOf(copy: string): string {
  const at = copy.indexOf(BEFORE_PLACE);
  return at === -1 ? copy : copy.slice(0, at);
}

/** Undefined for the first copy of a host. */
export function placeOf(copy: string): string | undefined {
  const at = copy.indexOf(BEFORE_PLACE);
  return at === -1 ? undefined : copy.slice(at + BEFORE_PLACE.length);
}

export function isOn(copy: string | null | undefined, host: string): boolean {
  return copy !== null && copy !== undefined && hostOf(copy) === host;
}
