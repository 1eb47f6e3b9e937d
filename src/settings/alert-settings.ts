/**
 * Where alerts go (Set-AlertSettings). The settings are in the register, and every host keeps them in a file, because
 * an alert is needed most when the register cannot be read.
 *
 * A host's holdfast.yaml may have alert settings too. For each key, the cluster's value wins.
 */

/** A field that is not set is absent. Sealed ones are encrypted, since a witness's share holds the register too. */
export interface AlertSettings {
  readonly mail?: readonly string[];
  readonly from?: string;
  readonly relay?: string;
  readonly isImplicitTls?: boolean;
  readonly relayUser?: string;
  readonly sealedRelayPassword?: string;
  /** The part of the webhook's URL that may be shown. */
  readonly webhookOrigin?: string;
  readonly sealedWebhook?: string;
  readonly sealedCommand?: string;
  /** Whether the operator's postmaster gets alerts. If absent, only while they have no other destination. */
  readonly postmaster?: 'Always' | 'Never';
  /** The recipients of the monthly report. If absent, the operator's postmaster. */
  readonly reportMail?: readonly string[];
  readonly isReportOff?: boolean;
  /** The last month whose report is being sent, and the recipients that have it. Null: all of them. */
  readonly reportSent?: { readonly month: string; readonly to: readonly string[] | null };
}

/** The section `alerts` of holdfast.yaml. */
export interface FileAlertSettings {
  readonly mail?: readonly string[];
  readonly relay?: string;
  readonly webhook?: string;
  readonly command?: string;
}

export const alertSettingLimits = {
  recipients: 20,
  /** The limit for a password, URL or command. Signed webhook URLs and session passwords are long. */
  secretBytes: 2_000,
  /** The size limit after encryption, in base64. */
  sealedCharacters: 3_000,
};

export function hasDestination({ mail, sealedWebhook, sealedCommand }: AlertSettings): boolean {
  return (mail ?? sealedWebhook ?? sealedCommand) !== undefined;
}

export function notifiesPostmaster({ postmaster }: AlertSettings, hasOtherDestination: boolean): boolean {
  return postmaster === undefined ? !hasOtherDestination : postmaster === 'Always';
}

export function isOverridden(key: keyof FileAlertSettings, cluster: AlertSettings): boolean {
  const { mail, relay, sealedWebhook: webhook, sealedCommand: command } = cluster;
  return { mail, relay, webhook, command }[key] !== undefined;
}

/** The path of a webhook is its password, and a command often contains one. */
export function withoutSecrets({ webhook, command, ...open }: FileAlertSettings): FileAlertSettings {
  return {
    ...open,
    ...(webhook !== undefined && { webhook: shownWebhook(new URL(webhook).origin) }),
    ...(command !== undefined && { command: HIDDEN_COMMAND }),
  };
}

export const HIDDEN_COMMAND = '(hidden)';

export function shownWebhook(origin: string): string {
  return `${origin}/…`;
}
