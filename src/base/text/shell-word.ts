/** Quotes a text as one word of a POSIX shell's command line, unless that is needless. */
export function shellWord(text: string): string {
  // zsh replaces a word that begins with an equals sign by the path of a program.
  return /^(?!=)[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
