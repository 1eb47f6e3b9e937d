/** Tasks for domains, their DKIM keys, and the cluster's public name and certificate. */
import type { Row } from '../../../admin/command.ts';
import { textOf } from '../labels.ts';
import { addressOf } from '../route.ts';
import type { FieldSpec, Task } from '../task.ts';

export const domainTypes = { Authoritative: 'Authoritative', InternalRelay: 'Internal relay' };

const domainType: FieldSpec = {
  name: 'DomainType',
  choices: domainTypes,
  help: 'Mail to unknown addresses is rejected in an authoritative domain, and passed to a connector in a relay domain.',
};

export const addDomain = (): Task => ({
  label: 'New domain',
  command: 'Add-AcceptedDomain',
  fields: [{ name: 'DomainName' }, domainType],
  submit: 'Add',
  done: (_row, { lines }) =>
    lines.some((line) => line.endsWith('already an accepted domain'))
      ? 'No domain was added.'
      : 'Domain added. Open it to see its DNS records.',
});

export const editDomain = (domain: Row): Task => ({
  label: 'Edit',
  title: 'Edit domain',
  subject: textOf(domain['DomainName']),
  command: 'Set-AcceptedDomain',
  fixed: { Identity: domain['DomainName'] },
  fields: [
    domainType,
    { name: 'Customer', help: 'Domains of one customer share an address list, rooms and folders.', cleared: 'none' },
  ],
  current: domain,
  done: 'Domain saved.',
});

export const editDomainLimits = (domain: Row): Task => ({
  ...editDomain(domain),
  title: 'Edit limits',
  fields: [
    { name: 'MaxMailboxes', label: 'Maximum mailboxes', cleared: 'unlimited' },
    { name: 'MaxSpace', label: 'Maximum space', cleared: 'unlimited' },
    { name: 'DefaultMailboxQuota', label: 'Quota of new mailboxes', cleared: 'default' },
  ],
  done: 'Limits saved.',
});

export const removeDomain = (domain: Row): Task => ({
  label: 'Remove domain',
  subject: textOf(domain['DomainName']),
  intro: 'Mail for this domain will no longer be accepted.',
  command: 'Remove-AcceptedDomain',
  fixed: { Identity: domain['DomainName'] },
  submit: 'Remove',
  isDestructive: true,
  done: 'Domain removed.',
  next: () => '#domains',
});

export const newDkimKey = (domain: Row): Task => ({
  label: 'New DKIM key',
  subject: textOf(domain['DomainName']),
  intro: 'The key starts signing once its record is published in DNS.',
  command: 'New-DkimKey',
  fixed: { Domain: domain['DomainName'] },
  fields: [
    { name: 'Algorithm', choices: { rsa: 'RSA (supported everywhere)', ed25519: 'Ed25519 (as a second key)' } },
    { name: 'Selector', help: 'Leave it empty to derive it from the date.' },
  ],
  submit: 'Create',
  done: 'DKIM key created. Publish its DNS record.',
  next: () => addressOf('domains', textOf(domain['DomainName'])),
});

function onKey(key: Row) {
  return { subject: textOf(key['Selector']), fixed: { Domain: key['Domain'], Selector: key['Selector'] } };
}

export const editDkimKey = (key: Row): Task => ({
  label: 'Edit',
  title: 'Edit DKIM key',
  command: 'Set-DkimKey',
  ...onKey(key),
  fields: [{ name: 'Signing', choices: { Auto: 'Once published in DNS', Always: 'Always', Never: 'Never' } }],
  current: key,
  done: 'DKIM key saved.',
});

export const deleteDkimKey = (key: Row): Task => ({
  label: 'Delete',
  title: 'Delete DKIM key',
  intro: 'The private key cannot be restored. Keep the DNS record for another week, for mail in transit.',
  command: 'Remove-DkimKey',
  ...onKey(key),
  submit: 'Delete',
  isDestructive: true,
  done: 'DKIM key deleted.',
});

const hostName: FieldSpec = {
  name: 'Fqdn',
  label: 'Public host name',
  help: 'The name that mail clients and other mail servers connect to, such as mail.example.org.',
  cleared: 'none',
};
const publicAddresses: FieldSpec = {
  name: 'PublicAddresses',
  help: 'Only behind NAT or a load balancer: the IP addresses of that name.',
  cleared: 'none',
};

export const setHostName = (): Task => ({
  label: 'Set host name',
  command: 'Set-InternetConfig',
  fields: [{ ...hostName, isRequired: true }, publicAddresses],
  done: 'Host name saved.',
});

export const editInternet = (config: Row): Task => ({
  label: 'Edit',
  title: 'Edit Internet settings',
  command: 'Set-InternetConfig',
  fields: [
    hostName,
    publicAddresses,
    {
      name: 'SendingAddresses',
      help: 'Only behind NAT: the IP addresses that outbound mail comes from.',
      cleared: 'none',
    },
    { name: 'MtaStsMode' },
    { name: 'DnsServers', help: 'For split DNS: the resolvers that check your records.', cleared: 'none' },
    {
      name: 'DnssecResolvers',
      help: 'Turns on DANE for outbound mail. They must validate, and be on the hubs or a trusted network.',
      cleared: 'none',
    },
    { name: 'CheckDomains', label: 'Monitor DNS records' },
    { name: 'ProxyAddresses', help: 'Load balancers. They must send a PROXY protocol header.', cleared: 'none' },
  ],
  current: config,
  done: 'Internet settings saved.',
});

export const enableAcme = (): Task => ({
  label: 'Get certificate',
  title: 'Get a certificate by ACME',
  intro: 'DNS must point to this cluster, and port 80 must be open. Renewal is automatic.',
  command: 'Enable-AcmeCertificate',
  fields: [
    { name: 'Contact', label: 'Contact address' },
    { name: 'Directory', label: 'ACME directory URL', help: "By default the one in use, or Let's Encrypt." },
    {
      name: 'AcceptTerms',
      label: "Accept the certificate authority's terms of service",
      help: 'Submit without this to get a link to the terms.',
    },
  ],
  submit: 'Get certificate',
  done: 'Certificate installed.',
});

export const disableAcme = (): Task => ({
  label: 'Disable ACME',
  intro: 'Certificates will no longer be renewed automatically.',
  command: 'Disable-AcmeCertificate',
  submit: 'Disable',
  isDestructive: true,
  done: 'ACME disabled.',
});
