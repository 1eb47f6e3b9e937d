/**
 * Move-ClusteredMailboxServer: a planned move, which loses nothing and interrupts for about a second. The rule in
 * cluster/decisions/hand-off.ts is checked here before any change, and again by the host that performs the move.
 */
import { z } from 'zod';
import { declareCommand } from '../../command.ts';
import { findServer, sameName } from '../../objects.ts';
import { comment, flag, force, name } from '../../parameters/schemas.ts';
import { checkMove, handOff } from '../move-server.ts';
import { serverColumns, serverRow, serverTable } from '../server-row.ts';
import { gatherServiceFacts } from '../service-state.ts';

export const moveClusteredMailboxServer = declareCommand({
  name: 'Move-ClusteredMailboxServer',
  synopsis: 'Moves a clustered mailbox server to another machine (switchover).',
  description:
    "Moves a clustered mailbox server, with all its storage groups, to another of its machines. Refused while a copy there is not Healthy; the message names the storage group. The target has every acknowledged change before it takes over; clients are interrupted for about a second. The server's state is then shown.",
  parameters: () =>
    z.strictObject({
      Identity: name('The clustered mailbox server.'),
      TargetMachine: name('The machine to move it to.'),
      MoveComment: comment('The reason; it is written to the log and kept in the register.'),
      IgnoreDismounted: flag('Skips the checks for dismounted storage groups.'),
      ValidateOnly: flag('Only checks whether the move would be allowed.'),
      Force: force,
    }),
  permission: 'Server Administrator',
  change: {
    asks: true,
    describe: ({ Identity: identity, TargetMachine: target }) => `Move ${identity} to ${target}`,
  },
  columns: serverColumns,
  table: serverTable,
  defaultFormat: 'List',
  examples: [
    {
      line: "Move-ClusteredMailboxServer mbx01 -TargetMachine mbx01-node2 -MoveComment 'maintenance'",
      what: 'Makes mbx01-node2 the active node, so that mbx01-node1 can be shut down.',
    },
  ],
  handler: async (context, parameters) => {
    const facts = await gatherServiceFacts(context);
    const server = findServer(facts.document, parameters.Identity);
    const target = sameName(server.record.redundantMachines, parameters.TargetMachine) ?? parameters.TargetMachine;
    const move = { server, target, comment: parameters.MoveComment };
    const sources = checkMove(facts, move, parameters.IgnoreDismounted);
    if (!parameters.ValidateOnly) await handOff(context, move, sources);
    const after = parameters.ValidateOnly ? facts : await gatherServiceFacts(context);
    return [serverRow(after, findServer(after.document, server.name))];
  },
});
