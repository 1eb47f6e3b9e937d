/** The alert settings in the hosts' holdfast.yaml, as the commands show them. */
import { type AlertSettings, type FileAlertSettings, isOverridden } from '../../settings/alert-settings.ts';
import type { HostCondition } from '../context.ts';
import { alertReportOf } from './alarm-hosts.ts';

export interface FileSetting {
  readonly host: string;
  readonly key: keyof FileAlertSettings;
  readonly value: string;
  readonly isOverridden: boolean;
}

const keys = ['mail', 'relay', 'webhook', 'command'] as const;

export function fileSettingsOf(conditions: readonly HostCondition[], cluster: AlertSettings): readonly FileSetting[] {
  return conditions.flatMap(({ host, ...condition }) => {
    const file = alertReportOf(condition).alertFile ?? {};
    return keys
      .filter((key) => file[key] !== undefined)
      .map((key) => ({ host, key, value: [file[key]].flat().join(' '), isOverridden: isOverridden(key, cluster) }));
  });
}
