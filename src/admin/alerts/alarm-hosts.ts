/** Which hosts send alerts: those with the access role send all, and other witnesses only that no node answers. */
import type { ConfiguredHost, FrontEndReport, HostCondition } from '../context.ts';

export function isAlarmHost({ roles }: Pick<ConfiguredHost, 'roles'>): boolean {
  return roles.includes('witness') && !roles.includes('access') && !roles.includes('mailbox');
}

/** The report of whichever process sends that host's alerts. */
export function alertReportOf({
  doors: frontEnds,
  alarm,
}: Pick<HostCondition, 'doors' | 'alarm'>): Pick<FrontEndReport, 'sendsAlerts' | 'alertFile'> {
  return alarm ?? frontEnds.find(({ role }) => role === 'access') ?? {};
}
