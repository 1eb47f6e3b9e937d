/** Starts the alerts of an access process, configured by holdfast.yaml and the host's copy of the cluster settings. */
import { domainToASCII } from 'node:url';
import type { ClusterOverview } from '../../admin/monitoring/cluster-overview.ts';
import type { Clock } from '../../base/clock.ts';
import type { Logger } from '../../base/logger.ts';
import { hostFiles } from '../../platform/config/cluster-files.ts';
import type { HostConfig } from '../../platform/config/config.ts';
import { openSetting } from '../../platform/config/sealed-setting.ts';
import { localSettings } from '../../processes/common/local-settings.ts';
import type { AlertSettings } from '../../settings/alert-settings.ts';
import { alertChannels } from './alert-channels.ts';
import { AlertNotifier } from './alert-notifier.ts';

export interface HostAlertsOptions {
  readonly config: Pick<HostConfig, 'host' | 'alerts' | 'acceptedDomains'>;
  readonly dataFolder: string;
  readonly picture: () => Promise<ClusterOverview>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export function startAlerts({ config, dataFolder, picture, clock, logger }: HostAlertsOptions): AlertNotifier {
  const { host, alerts: file } = config;
  const noted = localSettings<AlertSettings>(hostFiles.alertSettings(dataFolder), {}, clock);
  const ways = () =>
    alertChannels({
      cluster: noted(),
      file: file ?? {},
      open: (sealed) => openSetting(dataFolder, sealed),
      hostName: host,
      domain: domainToASCII(config.acceptedDomains[0] ?? host),
      clock,
    });
  return new AlertNotifier({ host, path: hostFiles.alerts(dataFolder), ways, file, picture, clock, logger });
}
