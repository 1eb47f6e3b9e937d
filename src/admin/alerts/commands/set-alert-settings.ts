/** Set-AlertSettings: where all hosts send alerts, and who gets the monthly report. */

import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { customersOf } from '../../../cluster/register/configuration/customers.ts';
import { next } from '../../../cluster/register/failover/changes.ts';
import { belongsToCustomer } from '../../../mail/customers.ts';
import { parseSmartHost } from '../../../mail/transit/outgoing/send-connector.ts';
import {
  type AlertSettings,
  alertSettingLimits,
  hasDestination,
  notifiesPostmaster,
} from '../../../settings/alert-settings.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { lineOfText, mailAddress, SECRET_FORMAT } from '../../parameters/schemas.ts';
import { nothingGiven } from '../../parameters/setting-parameters.ts';
import { untilSettingsApplied } from '../../until-applied.ts';
import { fileSettingsOf } from '../file-settings.ts';

const NONE = /^\s*none\s*$/i;
const CANNOT = 'Cannot change the alert settings';

const orNone = (isValid: (text: string) => boolean, expected: string, characters = 254) =>
  lineOfText(characters).refine((text) => NONE.test(text) || isValid(text), `${expected} is expected, or none`);

function parameters() {
  const { recipients, secretBytes } = alertSettingLimits;
  const fits = (text: string): boolean => text.trim() !== '' && Buffer.byteLength(text) <= secretBytes;
  const isUrl = (text: string): boolean => fits(text) && /^https?:\/\/\S+$/i.test(text.trim()) && URL.canParse(text);
  const address = orNone((text) => mailAddress.safeParse(text).data === text, 'a mail address');
  return z.strictObject({
    Mail: z
      .array(address)
      .max(recipients, `at most ${recipients}`)
      .describe('The addresses that get alerts, outside this cluster. The list replaces the previous one.')
      .optional(),
    NotifyPostmaster: z
      .enum(['Auto', 'Always', 'Never'])
      .describe(
        "Whether alerts go to the inbox of the operator's postmaster; default: Auto, while they have no other destination.",
      )
      .optional(),
    From: address.describe('The sender address; default: postmaster at the default domain.').optional(),
    Relay: orNone((text) => parseSmartHost(text) !== undefined, 'a server such as relay.example.net:587')
      .describe("The SMTP relay for alert mail, as host:port; default: the recipient's MX hosts.")
      .optional(),
    RelayImplicitTls: z
      .boolean()
      .describe('Whether the relay expects TLS at once instead of STARTTLS. On port 465 this is always assumed.')
      .optional(),
    RelayUser: orNone((text) => text !== '', 'a user name')
      .describe('The login at the relay. It is sent only over verified TLS, unless the relay is on the same machine.')
      .optional(),
    RelayPassword: lineOfText(secretBytes)
      .refine(fits, `1 to ${secretBytes} bytes`)
      .meta({ format: SECRET_FORMAT })
      .describe('The password of -RelayUser. It is never shown.')
      .optional(),
    Webhook: orNone(isUrl, 'a URL that begins with https:// or http://', secretBytes)
      .meta({ format: SECRET_FORMAT })
      .describe('A URL that receives each alert as a POST with JSON. Only its server is ever shown.')
      .optional(),
    Command: orNone(fits, `a shell command of at most ${secretBytes} bytes`, secretBytes)
      .describe('A shell command. It gets the text on standard input, and the subject in HOLDFAST_SUBJECT.')
      .optional(),
    MonthlyReport: z.boolean().describe('Whether the monthly report is sent by mail; default: true.').optional(),
    ReportRecipients: z
      .array(address)
      .max(recipients, `at most ${recipients}`)
      .describe(
        "The addresses that get the monthly report, none of them a customer's; default: the operator's postmaster.",
      )
      .optional(),
  });
}

type Given = z.output<ReturnType<typeof parameters>>;
/** A field that is undefined is removed. */
type Change = { readonly [Key in keyof AlertSettings]?: AlertSettings[Key] | undefined };

export const setAlertSettings = declareCommand({
  name: 'Set-AlertSettings',
  synopsis: 'Sets where alerts and the monthly report are sent.',
  description:
    'Changes the given settings for all hosts; the value none clears one. A setting takes precedence over the same key under alerts in holdfast.yaml, and the other keys there stay in effect. Every host keeps the settings on its disk, so it sends alerts without a quorum too. Test-Alert tests them.',
  parameters,
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change where alerts are sent' },
  examples: [
    { line: 'Set-AlertSettings -Mail admin@elsewhere.example', what: "Sends alerts to that domain's MX hosts." },
    {
      line: 'Set-AlertSettings -Relay smtp.example.net:587 -From alerts@example.org -RelayUser alerts -RelayPassword',
      what: 'Sends them through a relay, and prompts for its password.',
    },
    { line: 'Set-AlertSettings -Webhook none', what: 'Stops calling the webhook.' },
    { line: 'Set-AlertSettings -MonthlyReport:false', what: 'Stops sending the monthly report.' },
  ],
  handler: async (context, given) => {
    if (Object.values(given).every((value) => value === undefined))
      throw nothingGiven(CANNOT, 'See Get-Help Set-AlertSettings');
    const change = changeOf(given, (text) => context.sealAlertSetting(text));
    let alerts: AlertSettings = {};
    await context.changeRegister((document) => {
      const foreign = change.reportMail?.find((address) => belongsToCustomer(customersOf(document), address));
      if (foreign !== undefined)
        refuse(`${foreign} is a customer's, and the report names mailboxes of all customers. Give another address`);
      alerts = changed(document.alerts ?? {}, change);
      return { ...next(document), alerts };
    });
    await untilSettingsApplied(context, context.configuration.hosts);
    await report(context, alerts);
  },
});

function changeOf(given: Given, seal: (text: string) => string): Change {
  const { Mail, NotifyPostmaster, From, Relay, RelayImplicitTls, RelayUser, RelayPassword, Webhook, Command } = given;
  const unlessNone = (text: string): string | undefined => (NONE.test(text) ? undefined : text.trim());
  const listOf = (addresses: readonly string[]): readonly string[] | undefined => {
    const list = [...new Set(addresses.filter((address) => !NONE.test(address)))];
    return list.length === 0 ? undefined : list;
  };
  const [webhook, command] = [Webhook && unlessNone(Webhook), Command && unlessNone(Command)];
  const noLogin = { relayUser: undefined, sealedRelayPassword: undefined };
  return {
    ...(Mail && { mail: listOf(Mail) }),
    ...(given.ReportRecipients && { reportMail: listOf(given.ReportRecipients) }),
    ...(given.MonthlyReport !== undefined && { isReportOff: !given.MonthlyReport || undefined }),
    ...(NotifyPostmaster && { postmaster: NotifyPostmaster === 'Auto' ? undefined : NotifyPostmaster }),
    ...(From && { from: unlessNone(From) }),
    ...(Relay && (NONE.test(Relay) ? { relay: undefined, isImplicitTls: undefined, ...noLogin } : { relay: Relay })),
    ...(RelayImplicitTls !== undefined && { isImplicitTls: RelayImplicitTls || undefined }),
    ...(RelayUser && (NONE.test(RelayUser) ? noLogin : { relayUser: RelayUser })),
    ...(RelayPassword && { sealedRelayPassword: seal(RelayPassword) }),
    ...(Webhook && { sealedWebhook: webhook && seal(webhook), webhookOrigin: webhook && new URL(webhook).origin }),
    ...(Command && { sealedCommand: command && seal(command) }),
  };
}

function refuse(state: string): never {
  throw new Problem('ParameterInvalid', `${CANNOT}: ${state}.`);
}

/** Problem('ParameterInvalid') */
function changed(before: AlertSettings, change: Change): AlertSettings {
  const entries = Object.entries({ ...before, ...change }).filter(([, value]) => value !== undefined);
  const after: AlertSettings = Object.fromEntries(entries);
  const hasLogin = after.relayUser !== undefined;
  if (hasLogin !== (after.sealedRelayPassword !== undefined))
    refuse('a login needs both a user and a password. Give -RelayUser and -RelayPassword');
  if (after.relay === undefined && (hasLogin || after.isImplicitTls))
    refuse('a login and implicit TLS are for a relay. Add -Relay');
  // Otherwise an administrator could have the stored password sent to a relay of her own.
  const serverOf = ({ relay = '' }: AlertSettings) => parseSmartHost(relay)?.host.toLowerCase();
  if (hasLogin && serverOf(before) !== serverOf(after) && change.sealedRelayPassword === undefined)
    refuse('the stored password is for another relay. Give -RelayPassword again, or -RelayUser none');
  return after;
}

async function report(context: AdminContext, alerts: AlertSettings): Promise<void> {
  const inFiles = fileSettingsOf(await context.hostConditions(), alerts);
  for (const { host, key } of inFiles.filter(({ isOverridden }) => isOverridden))
    context.reportProgress(`Warning: alerts.${key} in the holdfast.yaml of ${host} is overridden, and has no effect`);
  const hasOther = hasDestination(alerts) || inFiles.some(({ key }) => key !== 'relay');
  const isSent = hasOther || notifiesPostmaster(alerts, hasOther);
  context.reportProgress(isSent ? 'Test-Alert sends a test message' : 'Warning: alerts have no destination');
}
