/** What the cluster offers under its public name. DNS records, certificates and the web pages all follow from this. */
import { createHash } from 'node:crypto';
import { isIPv6 } from 'node:net';
import type { InternetSettings } from '../../settings/internet-settings.ts';
import { type SwitchedPorts, wellKnownSwitchedPorts } from '../../settings/switched-protocols.ts';

/** Includes the ports of POP3, ManageSieve and the self-service page if those are enabled. */
export interface PublicPorts extends Partial<SwitchedPorts> {
  readonly smtp: number;
  readonly submission: number;
  /** A configuration of the first release has neither. */
  readonly submissions?: number;
  readonly apiTls?: number;
  readonly imap: number;
  readonly imaps: number;
  readonly api: number;
}

const wellKnownPorts = { smtp: 25, submission: 587, submissions: 465, imap: 143, imaps: 993, api: 80, apiTls: 443 };

/** NAT and load balancers are expected to offer the well-known ports. */
export function publicPorts({ publicAddresses }: InternetSettings, own: PublicPorts): PublicPorts {
  if (publicAddresses.length === 0) return own;
  const switched = Object.entries(wellKnownSwitchedPorts).filter(([name]) => name in own);
  const isOn443 = own.selfService !== undefined && own.selfService === own.apiTls;
  return { ...wellKnownPorts, ...Object.fromEntries(switched), ...(isOn443 && { selfService: wellKnownPorts.apiTls }) };
}

/** Omits port 443. `host` is a name or an address, with or without brackets. */
export function httpsOrigin(host: string, port: number | undefined): string {
  return `https://${isIPv6(host) ? `[${host}]` : host}${port === undefined || port === wellKnownPorts.apiTls ? '' : `:${port}`}`;
}

/** The first labels of the names that each domain has for HTTPS. */
export const webLabels = ['mta-sts', 'autoconfig', 'autodiscover'] as const;

/** Returns `example.org` for `autoconfig.example.org`, and undefined for a name that is not a web name. */
export function domainOfWebName(name: string): string | undefined {
  const [label, ...rest] = name.toLowerCase().replace(/\.$/, '').split('.');
  return webLabels.some((each) => each === label) ? rest.join('.') : undefined;
}

/** RFC 8461 3.2 advises weeks. A change of the public name takes as long to reach every sender. */
const POLICY_SECONDS = 7 * 24 * 3_600;

export function mtaStsPolicy({ fqdn, mtaStsMode }: InternetSettings): string {
  return `version: STSv1\r\nmode: ${mtaStsMode.toLowerCase()}\r\nmx: ${fqdn}\r\nmax_age: ${POLICY_SECONDS}\r\n`;
}

/** Senders fetch the policy again when this changes in DNS. */
export function mtaStsId(settings: InternetSettings): string {
  return createHash('sha256').update(mtaStsPolicy(settings)).digest('hex').slice(0, 16);
}
