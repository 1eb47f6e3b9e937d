/**
 * Get-ClusterVersion: which versions of the software run where, what they read, and at which level the cluster writes.
 */
import { HIGHEST_LEVEL } from '../../../base/format-levels.ts';
import { announcedBy, formatLevelOf, membersOf, softwareOf } from '../../../cluster/register/format-level.ts';
import { member } from '../../../cluster/register/register-document.ts';
import { pendingConversions } from '../../../cluster/register/upgrade.ts';
import { declareCommand } from '../../command.ts';
import { describePending } from '../conversions.ts';
import { finishMsOf } from '../finish-time.ts';
import { describeBehind, hostsBehind } from '../hosts-behind.ts';

export const getClusterVersion = declareCommand({
  name: 'Get-ClusterVersion',
  synopsis: 'Shows the versions of the hosts and the format level of the cluster.',
  description:
    'One row for each host with copies. The cluster writes at FormatLevel, whatever is installed, until the upgrade finishes by itself or by Set-ClusterVersion. A warning names each host that it waits for, also hubs, access hosts and witnesses.',
  positional: [],
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Name', type: 'text', description: 'The host name.' },
    { name: 'SoftwareVersion', type: 'text', description: 'The version that it runs, or last ran.' },
    { name: 'LowestLevel', type: 'number', description: 'The lowest format level that its software supports.' },
    { name: 'HighestLevel', type: 'number', description: 'The highest one.' },
    { name: 'FormatLevel', type: 'number', description: 'The level that the cluster writes; the same in every row.' },
    { name: 'CanRaiseTo', type: 'number', description: 'Empty if no higher level is supported by all hosts.' },
    {
      name: 'Build',
      type: 'text',
      description: 'A hash of its sources, as in holdfast --version; empty before 0.4.0.',
    },
    { name: 'RaisesAt', type: 'time', description: 'When the level rises by itself; empty if that is not due.' },
    { name: 'Held', type: 'boolean', description: 'Whether Set-ClusterVersion -Hold keeps the level.' },
  ],
  examples: [{ line: 'Get-ClusterVersion', what: 'Shows whether an upgrade has reached every host.' }],
  handler: async (context) => {
    const [document, reports] = await Promise.all([context.register(), context.hostReports()]);
    const level = formatLevelOf(document);
    const behind = level < HIGHEST_LEVEL ? hostsBehind(document, reports) : [];
    const pending = pendingConversions(document);
    if (behind.length > 0)
      context.reportProgress(`Warning: the format level cannot rise to ${HIGHEST_LEVEL}: ${describeBehind(behind)}`);
    if (pending.length > 0) context.reportProgress(`Warning: ${describePending(pending)}.`);
    const canRaise = level < HIGHEST_LEVEL && behind.length === 0;
    const finishMs = canRaise ? finishMsOf(document) : undefined;
    return membersOf(document).map((name) => {
      // A node that waits for the lift has not joined, so the register still has its earlier version.
      const node = {
        formats: reports.find(({ host }) => host === name)?.formats ?? member(document.nodes, name)?.formats,
      };
      const range = announcedBy(node);
      return {
        Name: name,
        SoftwareVersion: softwareOf(node).version,
        LowestLevel: range.lowest,
        HighestLevel: range.highest,
        FormatLevel: level,
        CanRaiseTo: canRaise ? HIGHEST_LEVEL : null,
        Build: softwareOf(node).build,
        RaisesAt: finishMs === undefined ? null : new Date(finishMs).toISOString(),
        Held: document.upgrade?.isHeld === true,
      };
    });
  },
});
