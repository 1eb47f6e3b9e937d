/** Starts the alerts of an access process or a witness, configured by holdfast.yaml and the cached cluster settings. */
import { domainToASCII } from 'node:url';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { openSetting } from '../../platform/config/sealed-setting.ts';
import { localSettings } from '../../processes/common/local-settings.ts';
import type { AlertSettings } from '../../settings/alert-settings.ts';
import { type AlertChannelsOptions, alertChannels } from './alert-channels.ts';
import { AlertNotifier, type AlertNotifierOptions } from './alert-notifier.ts';

export interface HostAlertsOptions extends Pick<AlertNotifierOptions, 'picture' | 'ticks' | 'clock' | 'logger'> {
  readonly config: Pick<HostConfig, 'host' | 'alerts' | 'acceptedDomains'>;
  readonly dataFolder: string;
  readonly inboxes?: AlertChannelsOptions['inboxes'];
}

export function startAlerts(options: HostAlertsOptions): AlertNotifier {
  const { config, dataFolder, picture, ticks, clock, logger } = options;
  const { host, alerts: file } = config;
  const current = channelOptions(options);
  const ways = () => alertChannels(current());
  return new AlertNotifier({ host, path: hostFiles.alerts(dataFolder), ways, file, picture, ticks, clock, logger });
}

/** The returned function follows the settings. */
export function channelOptions(options: Omit<HostAlertsOptions, 'picture'>): () => AlertChannelsOptions {
  const { config, dataFolder, inboxes, clock } = options;
  const noted = localSettings<AlertSettings>(hostFiles.alertSettings(dataFolder), {}, clock);
  return () => ({
    cluster: noted(),
    file: config.alerts ?? {},
    open: (sealed) => openSetting(dataFolder, sealed),
    hostName: config.host,
    domain: domainToASCII(config.acceptedDomains[0] ?? config.host),
    clock,
    inboxes,
  });
}
