/** The bounds of the webmail's actions for contacts. */

export const contactActionLimits = {
  /** Rows in one response. The front end parses a card for each. */
  pageRows: 500,
  /** The global address list needs no parsing. */
  addressListRows: 1_000,
  /** A row has this many addresses and numbers, and each of its texts this many characters. */
  rowValues: 10,
  rowCharacters: 256,
  /** A message allows far fewer recipients. An edit keeps the members beyond this limit. */
  groupMembers: 1_000,
  searchCharacters: 200,
  searchResults: 20,
};
