/**
 * rspamd with the configuration of its Debian package, on its default ports. It must run in a network namespace: some
 * of its modules ask servers on the internet.
 */

/** For `local.d/options.inc`. It starts in seconds instead of minutes, and waits for no DNS server. */
export function quickOptions(tldFile: string): string {
  const dns = 'dns { nameserver = ["127.0.0.1:1"]; timeout = 0.05s; retransmits = 1; }';
  return `url_tld = "${tldFile}"; disable_hyperscan = true; ${dns}\n`;
}

export const TOP_LEVEL_DOMAINS = 'com\norg\ntest\n';
export const RSPAMD = ['/usr/bin/rspamd', '--no-fork', '--insecure', '-c', '/etc/rspamd/rspamd.conf'];
