/** Joins the rows of Get-DnsRecord with those of Test-Domain. The console repeats only the test. */
import type { Row } from '../../admin/command.ts';

/** A proposed TXT record follows what the domain publishes, so its value may differ between the two commands. */
export function isSameRecord(check: Row, record: Row): boolean {
  return ['Name', 'Type', record['Type'] === 'TXT' ? 'Purpose' : 'Value'].every((key) => check[key] === record[key]);
}

/**
 * The records with their latest values. Get-DnsRecord leaves out those that should not be published, such as an MTA-STS
 * policy that excludes an MX. If one is published all the same and fails, it is added, without a value to copy.
 */
export function shownRecords(records: readonly Row[], checks: readonly Row[]): readonly Row[] {
  const latest = (record: Row): Row => {
    const check = checks.find((each) => isSameRecord(each, record) && each['Result'] !== 'Unknown');
    return { ...record, Value: (check ?? record)['Value'] ?? null };
  };
  const isHidden = (check: Row): boolean =>
    check['Result'] === '*FAILED*' &&
    ['MTA-STS', 'DMARC'].includes(String(check['Purpose'])) &&
    !records.some((record) => isSameRecord(check, record));
  return [...records.map(latest), ...checks.filter(isHidden).map((check) => ({ ...check, Value: '' }))];
}
