/** Test-Alert: every host that may have to send an alert sends one now. It does not read the register. */
import { z } from 'zod';
import { isProblem, Problem } from '../../../base/problem.ts';
import { declareCommand, type Row } from '../../command.ts';
import type { AdminContext, ConfiguredHost } from '../../context.ts';
import { name } from '../../parameters/schemas.ts';
import { isAlarmHost } from '../alarm-hosts.ts';
import { testAlertMethod, testWitnessAlertMethod } from '../alert-methods.ts';

const FAILED = '*FAILED*';
const hasFailed = (row: Row): boolean => row['Result'] === FAILED;

export const testAlert = declareCommand({
  name: 'Test-Alert',
  synopsis: 'Sends a test alert to every destination.',
  description:
    "Each host with the access or witness role sends one message to each of its destinations, since any of them may have to send a real alert. Failures come first, and quote the other server's response. The exit code is 1 if any fails. It works without a quorum.",
  parameters: () => z.strictObject({ Server: name('Only this host sends the test.').optional() }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Send a test alert' },
  columns: [
    { name: 'Server', type: 'text', description: 'The host that sent the alert.' },
    { name: 'Destination', type: 'text', description: 'The postmaster, a mail address, the webhook or the command.' },
    { name: 'Result', type: 'text', description: `Sent or ${FAILED}.` },
    { name: 'Error', type: 'text', description: 'Why it was not sent.' },
  ],
  examples: [{ line: 'Test-Alert', what: 'Shows whether every host can reach every destination.' }],
  isFailure: (_parameters, rows) => rows.some(hasFailed),
  handler: async (context, { Server: server }) => {
    const all = context.configuration.hosts.filter(({ roles }) => roles.includes('access') || isAlarmHost({ roles }));
    const hosts = all.filter((host) => host.name.toLowerCase() === (server ?? host.name).toLowerCase());
    if (hosts.length === 0) {
      const state = `${server} is not a host that sends alerts. Name one of ${all.map((host) => host.name).join(', ')}`;
      throw new Problem('HostNotFound', `Cannot send a test alert: ${state}.`);
    }
    const rows = (await Promise.all(hosts.map((host) => testOn(context, host)))).flat();
    if (rows.length === 0) {
      const state = 'alerts have no destination. Run Set-AlertSettings with -Mail, -Webhook or -Command';
      throw new Problem('AlertsNotConfigured', `Cannot send a test alert: ${state}.`);
    }
    return [...rows.filter(hasFailed), ...rows.filter((row) => !hasFailed(row))];
  },
});

async function testOn(context: AdminContext, { name: host, roles }: ConfiguredHost): Promise<readonly Row[]> {
  const isWitness = isAlarmHost({ roles });
  const method = isWitness ? testWitnessAlertMethod : testAlertMethod;
  const results = await context.askHost(host, method, undefined).catch((error: unknown) => {
    if (!isProblem(error)) throw error;
    return [{ destination: null, error: error.message }];
  });
  if (isWitness && results.length === 0) {
    const next = 'Run Set-AlertSettings, or add the section alerts to its holdfast.yaml and restart it';
    context.reportProgress(`Warning: ${host} cannot report an outage of all nodes: it has no destination. ${next}`);
  }
  return results.map(({ destination, error }) => ({
    Server: host,
    Destination: destination,
    Result: error === null ? 'Sent' : FAILED,
    Error: error,
  }));
}
