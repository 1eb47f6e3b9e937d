/**
 * Scanners, cameras and old programs do not speak SMTP as RFC 5321 has it, and nobody can teach them. What has one
 * meaning is put into the standard's form here, so that one strict parser still reads every address.
 */

const PATH_COMMAND = /^(MAIL\s+FROM|RCPT\s+TO)\s*:(.*)$/is;
/** Also behind a display name, in two pairs of brackets, and with blanks inside. */
const IN_BRACKETS = /^[^<>]*<{1,2} ?([^<>\s]*) ?>{1,2}([^<>]*)$/;
const BARE = /^([^<>\s]+)(\s[^<>]*)?$/;

/** `MAIL FROM:<address> parameters`, or the same of RCPT. A line that is neither stays as it is. */
export function standardPath(line: string): string {
  const [, command, rest = ''] = PATH_COMMAND.exec(line) ?? [];
  const [, address, parameters = ''] = IN_BRACKETS.exec(rest.trim()) ?? BARE.exec(rest.trim()) ?? [];
  if (command === undefined || address === undefined) return line;
  return `${command.replace(/\s+/, ' ')}:<${address}> ${parameters.trim()}`.trimEnd();
}

/** A greeting with one word for a name, where a device has none or several. */
export function standardGreeting(line: string): string {
  const [command, ...words] = line.trim().split(/\s+/);
  return `${command} ${words.join('_') || 'unknown'}`;
}
