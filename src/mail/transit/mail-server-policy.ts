/** To which servers mail for a domain may go, where the domain says so (MTA-STS, RFC 8461). */

export interface MailServerPolicy {
  /** Names as certificates have them: `mx.example.org`, `*.example.org`. */
  readonly patterns: readonly string[];
}

/** A star stands for one label, the first (RFC 8461 4.1). */
export function allowsServer({ patterns }: MailServerPolicy, server: string): boolean {
  const name = plain(server);
  return patterns.map(plain).some((pattern) => {
    if (!pattern.startsWith('*.')) return pattern === name;
    return name.slice(name.indexOf('.')) === pattern.slice(1) && !name.startsWith('.');
  });
}

function plain(name: string): string {
  return name.toLowerCase().replace(/\.$/, '');
}
