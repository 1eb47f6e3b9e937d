/** The contacts' URLs: `#contacts?book=…&contact=…`. */

/** The `book` of the global address list. */
export const ADDRESS_LIST = 'global';

export function contactsUrl(book: string, contact?: string): string {
  return `#contacts?${new URLSearchParams({ book, ...(contact !== undefined && { contact }) })}`;
}
