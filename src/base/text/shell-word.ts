/** Quotes a text as one word of a POSIX shell's command line, unless that is needless. */
export function shellWord(text: string): string {
  return /^[\w@./+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
