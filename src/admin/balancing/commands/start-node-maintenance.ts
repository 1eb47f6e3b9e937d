/**
 * Start-NodeMaintenance: empties a node so that it can be switched off. The maintenance mark is checked and set first,
 * in one change of the register, so two administrators cannot each take one node of a pair. The mark keeps work from
 * returning to the node, and makes the rest leave automatically if the command is interrupted.
 */
import { z } from 'zod';
import { Problem, temporaryProblem } from '../../../base/problem.ts';
import { addressesHeldBy } from '../../../cluster/addresses/address-owners.ts';
import {
  judgeMaintenance,
  type Keeper,
  type MaintenanceFacts,
  servedGroupsOf,
} from '../../../cluster/decisions/maintenance.ts';
import { planEmptying } from '../../../cluster/placement/active-spread.ts';
import { maintenanceOf, markMaintenance } from '../../../cluster/register/configuration/node-maintenance.ts';
import type { RegisterDocument } from '../../../cluster/register/register-document.ts';
import { askAddressObstacles } from '../../cluster/address-checks.ts';
import { type ClusterFacts, gatherFacts } from '../../cluster-facts.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext, HostCondition, QueueTraffic } from '../../context.ts';
import { shownNameOf, storageGroupsOf } from '../../objects.ts';
import { comment, flag, name } from '../../parameters/schemas.ts';
import { protectionOf, roomNote } from '../../protection/protection.ts';
import { availabilityOf, movableGroups, moveActiveCopies, moveColumns, untilFailedOver } from '../active-moves.ts';
import { nodeCalled } from '../nodes-in-maintenance.ts';

export const startNodeMaintenance = declareCommand({
  name: 'Start-NodeMaintenance',
  synopsis: 'Empties a node, so that it can be updated, restarted or switched off.',
  description:
    'Moves its active copies and floating addresses to other nodes, and keeps failbacks, moves and new copies away from it until Stop-NodeMaintenance. While it runs, it still votes and replicates, and takes over if no other node can. Refused if a storage group would have no healthy copy left, or the votes no quorum; a copy that is catching up gets 30 seconds. If mail would be on one disk only while the node is off, as in a pair without a working witness log, or if it is the last front end or the only node that can hold a floating address, -Force is required; on a terminal you confirm instead. If the command is interrupted, run it again.',
  parameters: () =>
    z.strictObject({
      Identity: name('The node.'),
      Comment: comment('The reason; status and alerts show it.').optional(),
      Force: flag('Accepts that mail is on only one disk, or that no front end is available, while the node is off.'),
    }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity }) => `Start maintenance of ${identity}`,
    consequence: async (context, { Identity: identity }) => {
      const facts = await settledFactsAbout(context, nodeCalled(context, identity));
      const count = servedBy(facts, facts.host).length;
      const moves = `${count} active ${count === 1 ? 'copy moves' : 'copies move'} to other nodes`;
      return [moves, ...judgeMaintenance(facts).notes, ...risksOf(facts)].join('; ');
    },
  },
  columns: moveColumns,
  examples: [
    { line: "Start-NodeMaintenance mbx01-node3 -Comment 'new kernel'", what: 'Empties the node.' },
    { line: 'Start-NodeMaintenance mbx01-node1 -Force', what: 'Empties one node of a pair without a witness log.' },
  ],
  handler: async (context, { Identity: identity, Comment: reason, Force: acceptsRisks }) => {
    const host = nodeCalled(context, identity);
    const facts = await settledFactsAbout(context, host);
    await context.changeRegister((document) => marked({ ...facts, document }, reason, acceptsRisks));
    for (const note of judgeMaintenance(facts).notes) context.reportProgress(note);
    for (const risk of risksOf(facts)) context.reportProgress(`Warning: ${risk}`);
    const { rows, failure } = await moveActiveCopies(context, (now) =>
      planEmptying(movableGroups(now), new Set([host])),
    );
    if (!facts.reachable.has(host)) await untilFailedOver(context);
    mustBeEmpty(await gatherFacts(context), host, failure);
    const held = await untilAddressesLeft(context, host);
    await warnOfQueuedMail(context, host);
    const verdict = held.length === 0 ? 'and may be switched off' : `but clients still use it at ${held.join(', ')}`;
    context.reportProgress(`${host} is in maintenance, ${verdict}`);
    return rows;
  },
});

/**
 * On a busy site a copy may be reconnecting, or its host may report late. That passes before the administrator can
 * look, so only an objection that outlasts it is a reason to refuse. Problem('NoQuorum')
 */
async function settledFactsAbout(context: AdminContext, host: string): Promise<MaintenanceFacts> {
  const facts = await factsAbout(context, host);
  if (judgeMaintenance(facts).objections.length === 0) return facts;
  await untilFailedOver(context);
  return await factsAbout(context, host);
}

async function factsAbout(context: AdminContext, host: string): Promise<MaintenanceFacts> {
  const [facts, votes, conditions] = await Promise.all([
    gatherFacts(context),
    context.acceptorReports(),
    context.hostConditions(),
  ]);
  const keepers = keepersOf(facts, conditions);
  return {
    ...availabilityOf(facts),
    host,
    hosts: facts.hosts,
    votes: votes.map((vote) => ({ host: vote.kind === 'host' ? vote.name : undefined, counts: vote.failure === null })),
    exposedMessages: queuesOf(conditions, host).reduce((sum, { exposedMessages }) => sum + exposedMessages, 0),
    keeperOf: (storageGroup) => keepers.get(storageGroup),
    addressObstacleOf: await askAddressObstacles(context, facts),
  };
}

/** The keeper of each storage group. */
function keepersOf(facts: ClusterFacts, conditions: readonly HostCondition[]): ReadonlyMap<string, Keeper> {
  const keepers = new Map<string, Keeper>();
  for (const group of storageGroupsOf(facts.document)) {
    const { keeper, fault } = protectionOf(facts, group, conditions);
    if (keeper === undefined) continue;
    keepers.set(group.name, { host: keeper.host, fault: fault ?? keeper.fault, roomNote: roomNote(keeper) });
  }
  return keepers;
}

function queuesOf(conditions: readonly HostCondition[], host: string): readonly QueueTraffic[] {
  const condition = conditions.find((each) => each.host === host);
  return condition?.doors.flatMap(({ traffic }) => traffic?.queues ?? []) ?? [];
}

/** Problem('MaintenanceRefused') */
function risksOf(facts: MaintenanceFacts): readonly string[] {
  const { objections, risks } = judgeMaintenance(facts);
  if (objections.length === 0) return risks;
  throw new Problem(
    'MaintenanceRefused',
    `${cannot(facts.host)}: ${objections.join('; ')}. Fix the problems that Test-ReplicationHealth reports, or end the maintenance of other nodes. A storage group that may be offline can be dismounted first.`,
  );
}

/**
 * If the command is repeated, the mark keeps its original time and list of served storage groups.
 * Problem('MaintenanceRefused' | 'RiskNotAccepted')
 */
function marked(facts: MaintenanceFacts, reason: string | undefined, acceptsRisks: boolean): RegisterDocument {
  const { document, host } = facts;
  const risks = risksOf(facts);
  if (risks.length > 0 && !acceptsRisks) {
    const state = `without confirmation: ${risks.join('; ')}`;
    throw new Problem('RiskNotAccepted', `${cannot(host)} ${state}. Give -Force to accept that.`);
  }
  const before = maintenanceOf(document, host) ?? { sinceMs: Date.now(), comment: '', served: servedBy(facts, host) };
  return markMaintenance(document, host, { ...before, comment: reason ?? before.comment });
}

function servedBy(facts: Parameters<typeof servedGroupsOf>[0], host: string): readonly string[] {
  return servedGroupsOf(facts).flatMap((group) => (group.active === host ? group.name : []));
}

/** Problem('NodeNotEmpty') */
function mustBeEmpty(facts: ClusterFacts, host: string, failure: Problem | undefined): void {
  const left = servedBy(availabilityOf(facts), host).map((group) => shownNameOf(facts.document, group));
  if (left.length === 0) return;
  const why = failure?.message ?? 'Get-StorageGroupCopyStatus says why no other copy can take over.';
  throw temporaryProblem(
    'NodeNotEmpty',
    `Cannot drain ${host}: it still has the active copy of ${left.join(', ')}. Do not switch it off. ` +
      `It stays in maintenance: run the command again, or Stop-NodeMaintenance. ${why}`,
  );
}

/** Other nodes take over the floating addresses automatically. Returns those that remain. */
async function untilAddressesLeft(context: AdminContext, host: string): Promise<readonly string[]> {
  if (await context.untilFacts(({ document }) => addressesHeldBy(document, host).length === 0)) return [];
  context.reportProgress(`Warning: ${host} still has a floating address, because clients can reach no other node`);
  return addressesHeldBy(await context.register(), host).map(({ address }) => address);
}

async function warnOfQueuedMail(context: AdminContext, host: string): Promise<void> {
  const waiting = queuesOf(await context.hostConditions([host]), host).reduce((sum, { messages }) => sum + messages, 0);
  if (waiting === 0) return;
  context.reportProgress(
    `Warning: the hub on ${host} has queued mail (messages: ${waiting}). Get-Queue shows when it is delivered, and whether another hub has it`,
  );
}

function cannot(host: string): string {
  return `Cannot start maintenance of ${host}`;
}
