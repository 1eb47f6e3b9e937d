/** The newest log file at each stage of replication, as a copy reports it for its status. */

export interface LogMark {
  readonly generation: number;
  /** Milliseconds since 1970 on the active copy's clock; null when it is not known here. */
  readonly timeMs: number | null;
}

/** Generated >= copyNotified >= copied >= inspected >= replayed. */
export interface LogMarks {
  readonly generated: LogMark;
  readonly copyNotified: LogMark;
  readonly copied: LogMark;
  readonly inspected: LogMark;
  readonly replayed: LogMark;
}

/** `sourceGeneration` is the active copy's open log file as last reported, or 0 if unknown. */
export function logMarksOf(
  files: { readonly generation: number; readonly appliedGeneration: number; readonly fileCreatedMs: number | null },
  sourceGeneration: number,
): LogMarks {
  const { generation, appliedGeneration, fileCreatedMs } = files;
  const here = { generation, timeMs: fileCreatedMs };
  const source = sourceGeneration <= generation ? here : { generation: sourceGeneration, timeMs: null };
  const replayed = appliedGeneration === generation ? here : { generation: appliedGeneration, timeMs: null };
  return { generated: source, copyNotified: source, copied: here, inspected: here, replayed };
}
