/** Errors for a record that contradicts the database. That means damage or a bug, and the copy must stop applying. */
import type { StatementResultingChanges } from 'node:sqlite';
import { Problem } from '../../base/problem.ts';

export function impossible(reason: string): Problem {
  return new Problem('RecordImpossible', `Cannot apply the record: ${reason}. Verify this copy against another one.`);
}

export function expectRows(count: number, result: StatementResultingChanges, what: string): void {
  if (Number(result.changes) !== count) throw impossible(`${what} does not match the record`);
}
