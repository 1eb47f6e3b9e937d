/** The collations of CalDAV's and CardDAV's text matches (RFC 4790, RFC 5051). */

/** Each maps texts that it considers equal to one form. */
export const COLLATIONS = {
  'i;octet': (text: string) => text,
  'i;ascii-casemap': (text: string) =>
    /^[\0-\x7f]*$/.test(text) ? text.toLowerCase() : text.replace(/[A-Z]+/g, (run) => run.toLowerCase()),
  'i;unicode-casemap': (text: string) => text.toUpperCase().normalize('NFKD'),
};
