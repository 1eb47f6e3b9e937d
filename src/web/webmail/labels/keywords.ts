/** Derives a new label's keyword from its name, so that IMAP clients show something readable. */

/** Other programs give these a meaning, and the last two are not valid as keys of an object. */
const RESERVED = /^(junk|no[nt]junk|forwarded|redirected|old|constructor|prototype)$/;
const LENGTH = 50;

/** Lower-case ASCII, as JMAP and IMAP need it (RFC 8621, section 4.1.1). */
export function keywordFor(name: string, taken: readonly string[]): string {
  const folded = name.toLowerCase().replaceAll('ß', 'ss').normalize('NFKD').replace(/\p{M}/gu, '');
  const words = folded.match(/[\p{L}\p{N}\p{So}]+/gu) ?? ['label'];
  const ascii = words.join('_').replace(/[^a-z\d_]/gu, (letter) => letter.codePointAt(0)!.toString(16));
  const base = ascii.slice(0, LENGTH);
  let keyword = base;
  for (let number = 2; RESERVED.test(keyword) || taken.includes(keyword); number++) keyword = `${base}_${number}`;
  return keyword;
}
