/** A list in a message, which must stay readable however long the list is. */

/** `a, b, c and 9 more` */
export function someOf(names: readonly string[], most: number): string {
  const more = names.length > most ? ` and ${names.length - most} more` : '';
  return `${names.slice(0, most).join(', ')}${more}`;
}
