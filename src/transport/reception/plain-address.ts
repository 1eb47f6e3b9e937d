/**
 * MAIL and RCPT as they mostly are: a simple address and nothing else. smtp-server takes each apart and puts it
 * together again, which was a thirtieth of a hub's work for short mail. Whatever is not plain is left to it.
 */
const PLAIN = /^(MAIL FROM|RCPT TO):<([\w+=-]+(?:\.[\w+=-]+)*@[a-z0-9]+(?:[.-][a-z0-9]+)*)>$/i;
/** Well below the 254 that an address may have (RFC 5321 4.5.3.1.3). */
const MAX_LINE_CHARACTERS = 200;

/** `name`: of the command, as the library says it. A domain with xn-- is not plain: it has two hyphens in a row. */
export function plainAddressIn(name: string, line: string): string | undefined {
  const found = line.length > MAX_LINE_CHARACTERS ? null : PLAIN.exec(line);
  return found?.[1]?.toLowerCase() === name ? found[2] : undefined;
}
