/** Send connectors as administrators write and see them. They are among the organisation's settings. */
import { z } from 'zod';
import { Problem } from '../../base/problem.ts';
import type { AnswerOf } from '../../base/wire/method.ts';
import { settingsMethods } from '../../copy-api/settings-methods.ts';
import {
  isAddressSpace,
  isFullName,
  parseSmartHost,
  printSmartHost,
  type SendConnector,
} from '../../mail/transit/send-connector.ts';
import type { Column, Row } from '../command.ts';
import type { AdminContext } from '../context.ts';
import { quoted } from '../objects.ts';
import { askOrganisation, changeOrganisation } from '../organisation.ts';
import { lineOfText, name, password } from '../schemas.ts';

export type ShownConnector = AnswerOf<typeof settingsMethods.sendConnectors>[number];

/** Without a password the one that is there stays. */
export type GivenConnector = ShownConnector & { readonly password?: string | null };

const MAX_LIST = 20;

/** The word that takes a setting away. */
const NONE = 'none';

const host = lineOfText(270);

export const connectorName = name('The name of the send connector.');

export const connectorParameters = {
  AddressSpaces: z
    .array(lineOfText(270))
    .min(1)
    .max(1_000)
    .describe(
      'Domains for which it takes mail, separated by commas: * for all, *.example.org for those below one, example.org.',
    ),
  SmartHosts: z
    .array(host)
    .max(MAX_LIST)
    .describe(
      'Servers that take the mail on, as name:port, separated by commas; the next one is asked when one cannot be reached or answers 4xx. none, and nothing at all: the servers that each domain names in DNS.',
    ),
  AuthenticationCredential: lineOfText(1_300).describe(
    'Who logs in at the smarthosts; none takes the login away. With user:password it needs no -Password, but then the password may be seen by other users of this machine.',
  ),
  Password: password,
  Fqdn: host.describe(
    'How the sending host calls itself to other servers, which may compare it with DNS; none: its own name in the main domain.',
  ),
  RequireTLS: z
    .boolean()
    .describe('Whether nothing is sent in the clear: a server without TLS counts as one that cannot be reached.'),
  Enabled: z.boolean().describe('Whether it takes mail.'),
};

/** In their order of names. */
export async function listConnectors(context: AdminContext): Promise<readonly ShownConnector[]> {
  const lists = await askOrganisation(context, settingsMethods.sendConnectors);
  const byName = new Map(lists.flat().map((each) => [each.name.toLowerCase(), each]));
  return [...byName.values()].sort((left, right) => (left.name.toLowerCase() < right.name.toLowerCase() ? -1 : 1));
}

/** Problem('ConnectorNotFound') */
export async function findConnector(context: AdminContext, identity: string): Promise<ShownConnector> {
  const all = await listConnectors(context);
  const found = all.find((each) => each.name.toLowerCase() === identity.toLowerCase());
  if (found !== undefined) return found;
  const names = all.length === 0 ? 'There is none.' : `There are: ${all.map((each) => each.name).join(', ')}.`;
  throw new Problem('ConnectorNotFound', `Cannot find send connector ${quoted(identity)}. ${names}`);
}

/** Null removes it. */
export async function setConnector(
  context: AdminContext,
  connectorName: string,
  connector: GivenConnector | null,
): Promise<void> {
  await changeOrganisation(context, settingsMethods.setSendConnector, { name: connectorName, connector });
}

export interface ConnectorWords {
  readonly AddressSpaces?: readonly string[] | undefined;
  readonly SmartHosts?: readonly string[] | undefined;
  readonly AuthenticationCredential?: string | undefined;
  readonly Password?: string | undefined;
  readonly Fqdn?: string | undefined;
  readonly RequireTLS?: boolean | undefined;
  readonly Enabled?: boolean | undefined;
}

/** `before` with what was given. Problem('ParameterInvalid') */
export function changedConnector(before: ShownConnector, given: ConnectorWords): GivenConnector {
  const { AddressSpaces: spaces, SmartHosts: hosts, AuthenticationCredential: credential } = given;
  const { Fqdn: fqdn, RequireTLS: requiresTls, Enabled: isEnabled } = given;
  return {
    ...before,
    ...(spaces === undefined ? {} : { addressSpaces: spaces.map(readSpace) }),
    ...(hosts === undefined ? {} : { smartHosts: readHosts(hosts) }),
    ...readLogin(before, credential, given.Password),
    ...(fqdn === undefined ? {} : { fqdn: readFullName(fqdn) }),
    ...(requiresTls === undefined ? {} : { requiresTls }),
    ...(isEnabled === undefined ? {} : { isEnabled }),
  };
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

/** What of the login changes. Problem('ParameterInvalid') */
function readLogin(
  { user }: ShownConnector,
  credential: string | undefined,
  secret: string | undefined,
): { readonly user?: string | null; readonly password?: string | null } {
  if (credential?.toLowerCase() === NONE) return { user: null, password: null };
  if (credential === undefined) {
    if (secret === undefined) return {};
    if (user !== null) return { password: secret };
    throw incomplete('nobody logs in there. Say who with -AuthenticationCredential');
  }
  if (secret !== undefined) return { user: credential, password: secret };
  const colon = credential.indexOf(':');
  if (colon > 0 && colon < credential.length - 1)
    return { user: credential.slice(0, colon), password: credential.slice(colon + 1) };
  throw incomplete('the password is missing. Add -Password, which asks for it');
}

/** What was given is not repeated: it may be a password. */
function incomplete(state: string): Problem {
  return new Problem('ParameterInvalid', `Cannot set the login of the send connector: ${state}.`);
}

function invalid(parameter: string, text: string, example: string): Problem {
  return new Problem('ParameterInvalid', `Cannot use ${quoted(text)} for -${parameter}: write ${example}.`);
}

export const connectorColumns: readonly Column[] = [
  { name: 'Identity', type: 'text', description: 'Its name.' },
  { name: 'AddressSpaces', type: 'list', description: 'Domains for which it takes mail.' },
  { name: 'SmartHosts', type: 'list', description: 'Servers that take the mail on; none: those that DNS names.' },
  { name: 'AuthenticationUser', type: 'text', description: 'Who logs in there. The password is never shown.' },
  { name: 'Fqdn', type: 'text', description: 'How the sending host calls itself; null: its own name.' },
  { name: 'RequireTLS', type: 'boolean', description: 'Whether nothing is sent in the clear.' },
  { name: 'Enabled', type: 'boolean', description: 'Whether it takes mail.' },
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
  };
}
