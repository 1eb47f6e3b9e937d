/** Send connectors as administrators write and see them. They are among the organisation's settings. */
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import { settingsMethods } from '../../copy-api/mailflow/settings-methods.ts';
import {
  isAddressSpace,
  isFullName,
  parseSmartHost,
  printSmartHost,
  type SendConnector,
} from '../../mail/transit/outgoing/send-connector.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { quoted } from '../objects.ts';
import { changeOrganisation } from '../organisation.ts';
import { lineOfText, name, password } from '../parameters/schemas.ts';
import type { ShownConnector } from './connector-list.ts';
import {
  checkOptions,
  type GivenConnector,
  type GivenOptions,
  optionColumns,
  optionRow,
  usesOAuth,
  withOptions,
} from './connector-options.ts';

const MAX_LIST = 20;

const NONE = 'none';

const host = lineOfText(270);

export const connectorName = name('The name of the send connector.');

export const connectorParameters = z.object({
  AddressSpaces: z
    .array(lineOfText(270))
    .min(1)
    .max(1_000)
    .describe('The domains that it routes, comma-separated: * for all, *.example.org for subdomains, example.org.'),
  SmartHosts: z
    .array(host)
    .max(MAX_LIST)
    .describe(
      "Relay servers as name:port, comma-separated; the next is tried if one is unreachable or replies 4xx. none or omitted: each domain's MX servers.",
    ),
  AuthenticationCredential: lineOfText(1_300).describe(
    'The user name for the smarthosts; none removes the login. With user:password, -Password is not needed, but other users of this machine may see the password.',
  ),
  Password: password,
  Fqdn: host.describe(
    'The EHLO name of the sending host, which other servers may check against DNS; none: its own name in the default domain.',
  ),
  RequireTLS: z.boolean().describe('Whether TLS is required: a server without TLS is treated as unreachable.'),
  Enabled: z.boolean().describe('Whether the connector is enabled.'),
});

/** Null removes the connector. */
export async function setConnector(
  context: AdminContext,
  connectorName: string,
  connector: GivenConnector | null,
): Promise<void> {
  if (connector !== null) checkOptions(context, connector);
  await changeOrganisation(context, settingsMethods.setSendConnector, { name: connectorName, connector });
}

export interface ConnectorArguments extends GivenOptions {
  readonly AddressSpaces?: readonly string[] | undefined;
  readonly SmartHosts?: readonly string[] | undefined;
  readonly AuthenticationCredential?: string | undefined;
  readonly Password?: string | undefined;
  readonly Fqdn?: string | undefined;
  readonly RequireTLS?: boolean | undefined;
  readonly Enabled?: boolean | undefined;
}

/** `before` with the given parameters applied. Problem('ParameterInvalid') */
export function changedConnector(before: ShownConnector, given: ConnectorArguments): GivenConnector {
  const { AddressSpaces: spaces, SmartHosts: hosts, AuthenticationCredential: credential } = given;
  const { Fqdn: fqdn, RequireTLS: requiresTls, Enabled: isEnabled } = given;
  const changed = {
    ...before,
    ...(spaces === undefined ? {} : { addressSpaces: spaces.map(readSpace) }),
    ...(hosts === undefined ? {} : { smartHosts: readHosts(hosts) }),
    ...readLogin(before, credential, given.Password, usesOAuth(before, given)),
    ...(fqdn === undefined ? {} : { fqdn: readFullName(fqdn) }),
    ...(requiresTls === undefined ? {} : { requiresTls }),
    ...(isEnabled === undefined ? {} : { isEnabled }),
  };
  return withOptions(changed, given);
}

/** Exchange writes `SMTP:*;1`. */
function readSpace(text: string): string {
  const space = text.replace(/^smtp:/i, '').replace(/;\d+$/, '');
  if (isAddressSpace(space)) return space;
  throw invalid('AddressSpaces', text, "'*', *.example.org or example.org");
}

function readFullName(text: string): string | null {
  if (text.toLowerCase() === NONE) return null;
  if (isFullName(text)) return text;
  throw invalid('Fqdn', text, 'mail.example.org');
}

function readHosts(texts: readonly string[]): SendConnector['smartHosts'] & ShownConnector['smartHosts'] {
  if (texts.length === 1 && texts[0]?.toLowerCase() === NONE) return [];
  return texts.map((text) => {
    const smartHost = parseSmartHost(text);
    if (smartHost !== undefined) return smartHost;
    throw invalid('SmartHosts', text, 'relay.example.net:587');
  });
}

/** The changes to the connector's user and password. Problem('ParameterInvalid') */
function readLogin(
  { user }: ShownConnector,
  credential: string | undefined,
  secret: string | undefined,
  isOAuth: boolean,
): { readonly user?: string | null; readonly password?: string | null } {
  if (credential?.toLowerCase() === NONE) return { user: null, password: null };
  if (credential === undefined) {
    if (secret === undefined) return {};
    if (user !== null) return { password: secret };
    throw incomplete('no user name is set. Give one with -AuthenticationCredential');
  }
  if (secret !== undefined) return { user: credential, password: secret };
  const colon = credential.indexOf(':');
  if (colon > 0 && colon < credential.length - 1)
    return { user: credential.slice(0, colon), password: credential.slice(colon + 1) };
  if (isOAuth) return { user: credential };
  throw incomplete('the password is missing. Add -Password, which prompts for it');
}

/** The message does not quote the input, which may be a password. */
function incomplete(state: string): Problem {
  return new Problem('ParameterInvalid', `Cannot set the login of the send connector: ${state}.`);
}

function invalid(parameter: string, text: string, example: string): Problem {
  return new Problem('ParameterInvalid', `Cannot use ${quoted(text)} for -${parameter}: write ${example}.`);
}

export const connectorColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'Its name.' },
  { name: 'AddressSpaces', type: 'list', description: 'The domains that it routes.' },
  { name: 'SmartHosts', type: 'list', description: 'Relay servers; none: the MX servers from DNS.' },
  { name: 'AuthenticationUser', type: 'text', description: 'The user name there. The password is never shown.' },
  { name: 'Fqdn', type: 'text', description: 'The EHLO name of the sending host; null: its own name.' },
  { name: 'RequireTLS', type: 'boolean', description: 'Whether TLS is required.' },
  { name: 'Enabled', type: 'boolean', description: 'Whether the connector is enabled.' },
  ...optionColumns,
];

export function connectorRow(connector: ShownConnector): Row {
  const { name: identity, addressSpaces, smartHosts, user, fqdn, requiresTls, isEnabled } = connector;
  return {
    Identity: identity,
    AddressSpaces: addressSpaces,
    SmartHosts: smartHosts.map(printSmartHost),
    AuthenticationUser: user,
    Fqdn: fqdn,
    RequireTLS: requiresTls,
    Enabled: isEnabled,
    ...optionRow(connector),
  };
}
