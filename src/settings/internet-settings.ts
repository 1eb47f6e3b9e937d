/** How the internet sees the cluster (Set-InternetConfig). The settings are stored in the register. */
import { defaultsOf, type Settings, type ValuesOf } from './setting.ts';

export const internetSettings = {
  fqdn: {
    name: 'Fqdn',
    kind: 'hostName',
    byDefault: '',
    description: 'The public name of the mail server, such as mail.example.org, for MX records and mail clients.',
  },
  publicAddresses: {
    name: 'PublicAddresses',
    kind: 'hosts',
    byDefault: [],
    description:
      'Behind NAT or a load balancer: the addresses of the public name. Default: the floating addresses, or else those of the front ends.',
  },
  sendingAddresses: {
    name: 'SendingAddresses',
    kind: 'hosts',
    byDefault: [],
    description: "Behind NAT: the addresses from which other servers get your mail. Default: the hubs' own.",
  },
  proxyAddresses: {
    name: 'ProxyAddresses',
    kind: 'addresses',
    byDefault: [],
    description: 'Addresses and networks of load balancers. Each connection from these must begin with a PROXY header.',
  },
  mtaStsMode: {
    name: 'MtaStsMode',
    kind: 'word',
    words: ['Enforce', 'Testing', 'None'],
    byDefault: 'Enforce',
    description: 'The mode of the MTA-STS policy. Enforce: senders deliver only to the public name, over verified TLS.',
  },
  dnsServers: {
    name: 'DnsServers',
    kind: 'servers',
    byDefault: [],
    description: "For split DNS: resolvers with the public view of your own domains. Default: the machine's.",
  },
  dnssecResolvers: {
    name: 'DnssecResolvers',
    kind: 'servers',
    byDefault: [],
    description:
      'Turns on DANE for outgoing mail: resolvers that validate DNSSEC, as each hub reaches them by a trusted path, such as 127.0.0.1.',
  },
  checksDomains: {
    name: 'CheckDomains',
    kind: 'truth',
    byDefault: true,
    description: 'Whether Test-Domain runs every hour, and its failures raise an alert.',
  },
} as const satisfies Settings;

/** Present while certificates are obtained by ACME. The account's key is in the organisation's settings. */
export interface AcmeSettings {
  /** The URL of the authority's directory. */
  readonly directory: string;
  /** A mail address, or '' for none. */
  readonly contact: string;
  /** The thumbprint of the account key (RFC 7638). It is public, and all that a host needs to answer a challenge. */
  readonly thumbprint: string;
}

export interface InternetSettings extends ValuesOf<typeof internetSettings> {
  readonly acme?: AcmeSettings | null;
}

export const defaultInternetSettings: InternetSettings = defaultsOf(internetSettings);
