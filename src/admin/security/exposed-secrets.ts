/** Lists the secrets that a node's disk reveals and that the cluster cannot replace by itself, each with its remedy. */

import { shellWord } from '../../base/text/shell-word.ts';
import type { ArchiveRecord } from '../../cluster/register/archive-record.ts';
import { administratorsOf } from '../../cluster/register/configuration/administrators.ts';
import type { RegisterDocument } from '../../cluster/register/register-document.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import type { AcceptorReport, AdminContext, HostCondition } from '../context.ts';
import { orUndefinedOnProblem } from '../each-storage-group.ts';
import { askOrganisation } from '../organisation.ts';
import { storedProvider } from '../recipients/sign-in/provider.ts';
import { isFromCluster, shownToClients } from './client-certificates.ts';

export type ExposedSecret = { readonly Secret: string; readonly Remedy: string };

const entry = (Secret: string, Remedy: string): ExposedSecret => ({ Secret, Remedy });

export async function exposedSecrets(context: AdminContext): Promise<readonly ExposedSecret[]> {
  const [document, conditions, votes, organisation] = await Promise.all([
    context.register(),
    context.hostConditions(),
    context.acceptorReports(),
    orUndefinedOnProblem(organisationSecrets(context)),
  ]);
  const unknown = entry(
    'DKIM keys, and the passwords for smarthosts, LDAP and OpenID, if there are any: no storage group answers',
    'Get-DkimKey, Get-SendConnector, Get-LdapDirectory and Get-OpenIdProvider list them',
  );
  const administrators = Object.keys(administratorsOf(document));
  return [
    ...voteSecrets(votes),
    ...(document.archive ? archiveSecrets(document.archive) : []),
    ...certificateSecrets(document, conditions),
    ...(organisation ?? [unknown]),
    ...settingSecrets(document),
    ...alertFileSecrets(conditions),
    ...administrators.map((name) =>
      entry(`Password hash of ${name}`, `Set-ExchangeAdministrator ${shellWord(name)} -Password`),
    ),
    entry("Users' password hashes and one-time code secrets", 'Set-Mailbox USER -Password; Reset-SecondFactor USER'),
  ];
}

function voteSecrets(votes: readonly AcceptorReport[]): readonly ExposedSecret[] {
  return votes.flatMap(({ kind, path, etcd }) => {
    if (kind === 'share' || kind === 'disk')
      return [entry(`Access to ${path}`, "Revoke the machine's access on that server")];
    const files = [etcd?.passwordFile, etcd?.keyFile].filter((file) => file !== undefined);
    return files.map((file) => entry('Credentials for etcd', `Change them in etcd, and in ${file} on every host`));
  });
}

function archiveSecrets({ to, accessKeyId, sealedToken }: ArchiveRecord): readonly ExposedSecret[] {
  const credentials = `-AccessKeyId ID -SecretAccessKey${sealedToken === undefined ? '' : ' -SessionToken'}`;
  const isBucket = accessKeyId !== undefined;
  return [
    isBucket
      ? entry(`S3 access key ${accessKeyId}`, `Set-Archive ${credentials}; then revoke the old one`)
      : entry(`Access to ${to}`, "Revoke the machine's access on that server"),
    entry(
      `Key of the archive ${to}`,
      `Disable-Archive; Enable-Archive -To NEW_PLACE -KeyFile NEW_FILE${isBucket ? ` ${credentials}` : ''}`,
    ),
  ];
}

function certificateSecrets(
  { internet }: RegisterDocument,
  conditions: readonly HostCondition[],
): readonly ExposedSecret[] {
  const shown = shownToClients(conditions);
  const own = 'Have mail clients trust the new ca/cert.pem instead of the old one; then New-ExchangeCertificate';
  const given = 'Install a new certificate and key in tls-clients/, and revoke the old one';
  const isGiven = !internet?.acme && shown.some(({ report }) => !isFromCluster(report));
  return [
    ...(shown.some(({ report }) => isFromCluster(report))
      ? [entry('Certificates for mail clients, from the old authority', own)]
      : []),
    ...(isGiven ? [entry('Key of the certificate for mail clients', given)] : []),
    ...(internet?.acme
      ? [entry('ACME account and certificate keys', 'Enable-AcmeCertificate -NewAccount -Renew')]
      : []),
  ];
}

async function organisationSecrets(context: AdminContext): Promise<readonly ExposedSecret[]> {
  const [[keys = []], [connectors = []], [directory], provider] = await Promise.all([
    askOrganisation(context, settingsMethods.dkimKeys),
    askOrganisation(context, settingsMethods.sendConnectors),
    askOrganisation(context, settingsMethods.userDirectorySettings),
    storedProvider(context),
  ]);
  const ofKeys = keys.map(({ domain, selector, algorithm }) =>
    entry(
      `DKIM key ${selector} of ${domain}`,
      `New-DkimKey ${domain} -Algorithm ${algorithm}; publish it; Remove-DkimKey ${domain} -Selector ${selector}; delete its DNS record`,
    ),
  );
  const ofConnectors = connectors
    .filter(({ user, oauth }) => user !== null || oauth !== undefined)
    .map(({ name, oauth }) =>
      entry(
        `Smarthost login of ${name}`,
        `Set-SendConnector ${shellWord(name)} ${oauth ? '-OAuthClientSecret' : '-Password'}`,
      ),
    );
  const { user, password } = directory?.settings ?? {};
  return [
    ...ofKeys,
    ...ofConnectors,
    ...(password ? [entry(`LDAP password of ${user}`, 'Set-LdapDirectory -Password')] : []),
    ...(provider ? [entry(`OpenID client secret of ${provider.clientId}`, 'Set-OpenIdProvider -ClientSecret')] : []),
  ];
}

function settingSecrets({ transport, alerts }: RegisterDocument): readonly ExposedSecret[] {
  const settings = [
    [transport?.sealedSpamPassword, "Password of rspamd's controller", 'Set-TransportConfig -SpamFilterPassword'],
    [alerts?.sealedRelayPassword, 'Password of the relay for alerts', 'Set-AlertSettings -RelayPassword'],
    [alerts?.sealedWebhook, 'URL of the webhook for alerts', 'Set-AlertSettings -Webhook'],
    [alerts?.sealedCommand, 'Any secret in the command for alerts', 'Set-AlertSettings -Command'],
  ] as const;
  return settings.flatMap(([sealed, secret, remedy]) => (sealed ? [entry(secret, remedy)] : []));
}

function alertFileSecrets(conditions: readonly HostCondition[]): readonly ExposedSecret[] {
  const hosts = conditions.filter(({ doors }) =>
    doors.some(({ alertFile }) => alertFile?.webhook ?? alertFile?.command),
  );
  return hosts.map(({ host }) => entry(`Webhook or command for alerts on ${host}`, 'Edit alerts in its holdfast.yaml'));
}
