/** Whether the author has marked a message as urgent. Programs use three different header fields for that. */

/** The server caches exactly these with the rest of a list's row (jmap/email/content-request.ts). */
export const IMPORTANCE_PROPERTIES = ['header:Importance:asText', 'header:X-Priority:asText', 'header:Priority:asText'];

/** The first field that is present decides. */
export function isUrgent(email: object): boolean {
  const values = IMPORTANCE_PROPERTIES.map((name) => (email as Record<string, string | null | undefined>)[name]);
  return /^\s*(high|urgent|[12]\b)/i.test(values.find(Boolean) ?? '');
}
