/** Test-ReplicationHealth: every check of replication, cluster and quorum, with what is wrong where something is. */
import { z } from 'zod';
import { declareCommand, type Row } from '../../command.ts';
import { flag } from '../../schemas.ts';
import type { CheckResult } from '../replication-checks.ts';
import { runChecks } from '../run-checks.ts';

export const testReplicationHealth = declareCommand({
  name: 'Test-ReplicationHealth',
  synopsis: 'Checks replication, cluster and quorum.',
  description:
    'Runs all checks and shows each with its result: Passed or *FAILED*, and what is wrong. Works also without a quorum; then only what can be said without the register is checked. With -Quiet it shows only what has failed, in a shell on standard error, and the exit code is 1 when something has.',
  parameters: () =>
    z.strictObject({
      Quiet: flag(
        'Shows only what has failed, in a shell on standard error. The exit code is 1 then, and 0 when every check has passed.',
      ),
    }),
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Server', type: 'text', description: 'The machine or clustered mailbox server that was checked.' },
    { name: 'Check', type: 'text', description: 'The name of the check.' },
    { name: 'Result', type: 'text', description: 'Passed or *FAILED*.' },
    { name: 'Error', type: 'text', description: 'What is wrong.' },
  ],
  examples: [
    { line: 'Test-ReplicationHealth', what: 'Shows whether the cluster could stand a failure now.' },
    { line: 'Test-ReplicationHealth -Quiet', what: 'For a script: it says nothing as long as all is well.' },
  ],
  isQuiet: ({ Quiet: quiet }) => quiet === true,
  isFailure: ({ Quiet: quiet }, rows) => quiet === true && rows.length > 0,
  handler: async (context, { Quiet: quiet }) => {
    const results = await runChecks(context);
    return results.filter(({ error }) => !quiet || error !== undefined).map(rowOf);
  },
});

function rowOf({ server, check, error }: CheckResult): Row {
  return { Server: server, Check: check, Result: error === undefined ? 'Passed' : '*FAILED*', Error: error ?? null };
}
