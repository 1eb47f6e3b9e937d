/**
 * New-ExchangeCertificate: replaces the certificates for mail clients that the cluster's authority has issued. It is
 * separate from Update-ClusterCredentials, because clients must trust the new authority first.
 */
import { z } from 'zod';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { isFrontEnd } from '../../../cluster/addresses/front-end-state.ts';
import { refuseDuringReplacement } from '../../../cluster/credentials/replacement.ts';
import { declareCommand } from '../../command.ts';
import { untilSettingsApplied } from '../../until-applied.ts';
import { authorityFor, authorityKeyParameter } from '../authority-key.ts';
import { isFromCluster, shownToClients } from '../client-certificates.ts';
import { credentialMethods } from '../credential-methods.ts';

const CANNOT = 'Cannot issue certificates';

export const newExchangeCertificate = declareCommand({
  name: 'New-ExchangeCertificate',
  synopsis: "Issues new certificates for mail clients from the cluster's own certificate authority.",
  description:
    "Every front end that shows a certificate of the cluster's authority, or of an earlier one, gets a new key and certificate for the same names, without a restart. Certificates from ACME or from another authority are left alone. Mail clients must trust the current ca/cert.pem, or accept the new certificate. The CA key is found as for New-ClusterToken.",
  parameters: () => z.strictObject({ AuthorityKey: authorityKeyParameter() }),
  permission: 'Server Administrator',
  change: { asks: true, describe: () => "Replace the certificates for mail clients from the cluster's authority" },
  examples: [{ line: 'New-ExchangeCertificate', what: 'Replaces them, for example after Update-ClusterCredentials.' }],
  handler: async (context, { AuthorityKey: given }) => {
    const document = await context.register();
    refuseDuringReplacement(document, CANNOT);
    const authority = authorityFor(context, given, CANNOT);
    const shown = shownToClients(await context.hostConditions());
    const absent = context.configuration.hosts.find(
      (host) => isFrontEnd(host) && shown.every((each) => each.host !== host.name),
    );
    if (absent !== undefined)
      throw temporaryProblem('Unreachable', `${CANNOT}: ${absent.name} does not answer. Start it, and try again.`);
    const own = shown.filter(({ report }) => isFromCluster(report));
    if (own.length === 0) {
      const state = "no front end shows one of the cluster's authority";
      throw new Problem('CertificateNotOwn', `${CANNOT}: ${state}. Get-ExchangeCertificate names their issuers.`);
    }
    // Hosts that share a certificate for a floating address keep sharing one.
    for (const sharing of Map.groupBy(own, ({ report }) => report.names.join()).values()) {
      const request = { authority, names: sharing[0]?.report.names ?? [], hosts: sharing.map(({ host }) => host) };
      await context.askHost(context.hostName, credentialMethods.issueClientCertificate, request);
    }
    await untilSettingsApplied(context);
    context.reportProgress(`New certificates for mail clients are in use on ${own.map(({ host }) => host).join(', ')}`);
  },
});
