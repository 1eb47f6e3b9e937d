/** `Set-Cluster -WitnessLog`: turns witness logs on or off, and says what that means for this cluster. */
import { abbreviatedList } from '../../base/problem.ts';
import { setKeepsWitnessLogs } from '../../cluster/register/failover/witness-log-changes.ts';
import { gatherFacts } from '../cluster-facts.ts';
import type { AdminContext } from '../context.ts';
import { storageGroupsOf } from '../objects.ts';
import { keeperConditions, keeperStatus, protectionOf, roomNote, witnessesOf } from '../protection/protection.ts';
import { ADD_KEEPER, mustNotNeedLog, unprotectedWarning } from '../protection/witness-log-guards.ts';

const MOST_NAMED = 5;

/** Problem('WitnessLogNeeded') */
export async function switchWitnessLog(context: AdminContext, isOn: boolean): Promise<void> {
  await (isOn ? turnOn(context) : turnOff(context));
}

async function turnOn(context: AdminContext): Promise<void> {
  await context.changeRegister((document) => setKeepsWitnessLogs(document, true));
  context.reportProgress('The witness log is on');
  const facts = await gatherFacts(context);
  const witnesses = witnessesOf(facts);
  if (witnesses.length === 0)
    return context.reportProgress(`Warning: no host has the role witness, so no log is kept yet. ${ADD_KEEPER}.`);
  const conditions = await keeperConditions(context, facts);
  for (const keeper of witnesses.map((host) => keeperStatus(facts, host, conditions))) {
    const { host, fault } = keeper;
    context.reportProgress(fault === undefined ? `${host} can keep logs${roomNote(keeper)}` : `Warning: ${fault}`);
  }
  const groups = storageGroupsOf(facts.document);
  const names = groups.flatMap((group) => (protectionOf(facts, group).witnessLog === 'NoKeeper' ? group.identity : []));
  if (names.length === 0) return;
  const state = `every witness has a copy of ${abbreviatedList(names, MOST_NAMED)}, and so cannot keep its log`;
  context.reportProgress(`Warning: ${state}. ${ADD_KEEPER}.`);
}

async function turnOff(context: AdminContext): Promise<void> {
  const facts = await gatherFacts(context);
  await context.changeRegister((document) => {
    mustNotNeedLog('Cannot turn the witness log off', facts, document);
    return setKeepsWitnessLogs(document, false);
  });
  context.reportProgress('The witness log is off');
  for (const group of storageGroupsOf(facts.document))
    if (protectionOf(facts, group).witnessLog === 'Counting') context.reportProgress(unprotectedWarning(group));
}
