/**
 * Get-ClusterVersion: which versions of the software run where, what they read, and at which level the cluster writes.
 */
import {
  announcedBy,
  formatLevelOf,
  highestCommonLevel,
  membersOf,
  softwareOf,
} from '../../../cluster/register/format-level.ts';
import { member } from '../../../cluster/register/register-document.ts';
import { declareCommand } from '../../command.ts';
import { frontEndsBehind } from '../hosts-behind.ts';

export const getClusterVersion = declareCommand({
  name: 'Get-ClusterVersion',
  synopsis: 'Shows the versions of the hosts and the format level of the cluster.',
  description:
    'One row for each host with copies, as reported when it last joined. The cluster writes at FormatLevel, whatever is installed, until Set-ClusterVersion raises it; CanRaiseTo is the highest level that all hosts support. A warning names each hub or access host that blocks this.',
  positional: [],
  permission: 'View-Only Administrator',
  columns: [
    { name: 'Name', type: 'text', description: 'The host name.' },
    { name: 'SoftwareVersion', type: 'text', description: 'The version when it last joined; empty if it never has.' },
    { name: 'LowestLevel', type: 'number', description: 'The lowest format level that its software supports.' },
    { name: 'HighestLevel', type: 'number', description: 'The highest one.' },
    { name: 'FormatLevel', type: 'number', description: 'The level that the cluster writes; the same in every row.' },
    { name: 'CanRaiseTo', type: 'number', description: 'Empty if no higher level is supported by all hosts.' },
    {
      name: 'Build',
      type: 'text',
      description: 'A hash of its sources, as in holdfast --version; empty before 0.4.0.',
    },
  ],
  examples: [{ line: 'Get-ClusterVersion', what: 'Shows whether an upgrade has reached every host.' }],
  handler: async (context) => {
    const document = await context.register();
    const level = formatLevelOf(document);
    const highest = highestCommonLevel(document);
    const behind = highest > level ? await frontEndsBehind(context, document, highest) : [];
    for (const why of behind)
      context.reportProgress(`Warning: the format level cannot be raised to ${highest}: ${why}`);
    return membersOf(document).map((name) => {
      const node = member(document.nodes, name);
      const range = announcedBy(node);
      return {
        Name: name,
        SoftwareVersion: softwareOf(node).version,
        LowestLevel: range.lowest,
        HighestLevel: range.highest,
        FormatLevel: level,
        CanRaiseTo: highest > level && behind.length === 0 ? highest : null,
        Build: softwareOf(node).build,
      };
    });
  },
});
