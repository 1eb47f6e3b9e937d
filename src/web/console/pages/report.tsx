/** The monthly report, and who gets it by mail. */
import type { Row } from '../../../admin/command.ts';
import { CommandLine } from '../../parts/copy.tsx';
import { PageHead, Panel } from '../../parts/layout.tsx';
import { commandLine } from '../command-line.ts';
import { textOf } from '../labels.ts';
import { Loaded, Warnings } from '../parts/notices.tsx';
import { type PageProps, SettingsPanel } from '../parts/page.tsx';
import { useQuery } from '../query.ts';
import { addressOf } from '../route.ts';
import { editReportMail } from '../tasks/alerts.ts';

export function ReportPage({ detail, picture }: PageProps) {
  const report = useQuery('Get-MonthlyReport', detail === '' ? {} : { Month: detail });
  const settings = useQuery('Get-AlertSettings');
  const rows = report.answer?.rows ?? [];
  const month = textOf(rows[0]?.['Month']);
  const later = month && shifted(month, 1);
  return (
    <>
      <PageHead title="Monthly report" about={month && `${month}, in UTC`}>
        {month !== '' && <MonthLink month={shifted(month, -1)} label="Earlier" />}
        {Date.parse(later) <= (picture?.atMs ?? 0) && <MonthLink month={later} label="Later" />}
      </PageHead>
      <Warnings lines={report.answer?.warnings} />
      <Loaded query={report}>
        {() =>
          [...Map.groupBy(rows, (row) => textOf(row['Section']))].map(([title, lines]) => (
            <Section key={title} title={title} lines={lines} />
          ))
        }
      </Loaded>
      <Loaded query={settings}>
        {(row) => {
          const before = {
            'Last sent': textOf(row['LastReportSent']) || 'Never',
            'Default recipient': "The operator's postmaster",
          };
          return <SettingsPanel title="By mail" task={editReportMail(row)} before={before} />;
        }}
      </Loaded>
      <CommandLine line={commandLine(report.command, report.parameters)} />
    </>
  );
}

/** Unlike those of `Facts`, the labels may repeat. */
function Section({ title, lines }: { title: string; lines: readonly Row[] }) {
  return (
    <Panel title={title}>
      <dl class="facts">
        {lines.map((line, index) => (
          <div key={index}>
            <dt>{textOf(line['Item'])}</dt>
            <dd>{textOf(line['Value'])}</dd>
          </div>
        ))}
      </dl>
    </Panel>
  );
}

function MonthLink({ month, label }: { month: string; label: string }) {
  return (
    <a class="button" href={addressOf('report', month)}>
      {label}
    </a>
  );
}

function shifted(month: string, months: number): string {
  const date = new Date(month);
  date.setUTCMonth(date.getUTCMonth() + months);
  return date.toISOString().slice(0, 7);
}
