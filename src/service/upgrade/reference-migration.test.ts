import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storageGroupsOf } from '../../admin/objects.ts';
import { migrateReferences } from '../../admin/recipients/reference-migration.ts';
import { GROUP } from '../../admin/testing/fake-cluster.ts';
import { hostingWorld } from '../../admin/testing/hosting-world.ts';
import { Problem } from '../../base/problem.ts';
import { SeededRandom } from '../../base/random.ts';
import { encodeBody } from '../../base/wire/method.ts';
import { referenceTo, UNRESOLVED_GUID } from '../../mail/transit/recipient-reference.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { Packs } from '../../store/bodies/packs.ts';
import { Database } from '../../store/database/database.ts';
import { encodeFact, type Fact } from '../../store/facts.ts';
import { ELSEWHERE, recipientAnnotation } from '../../store/recipients/recipient-annotations.ts';
import { Replayer } from '../../store/replay.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { MemoryPacks } from '../../store/testing/memory-packs.ts';
import { mountStore } from '../../store/testing/mount-store.ts';
import { SIGNATURE, TestClock } from '../../store/testing/store-world.ts';

const [ANNA, TEAM, FRIEND] = ['anna@own.test', 'team@own.test', 'friend@far.test'];
const [CY, DORA, INFO] = ['cy@own.test', 'dora@own.test', 'info@own.test'];
const [ANNA_ID, TEAM_ID] = [1, 2];

/** The records with which the first schema stored a recipient whose mail goes to other storage groups. */
function oldRecipient(id: number, address: string, addresses: readonly string[]): readonly Fact[] {
  const names = { id, guid: String(id).repeat(32), displayName: '', createdMs: 0 };
  const inbox = { id, name: 'INBOX', uidValidity: 1, specialUse: null };
  return [
    id === TEAM_ID
      ? { type: 'GroupCreated', ...names, address: { address, key: address } }
      : { type: 'MailboxCreated', ...names, address, addressKey: address, credential: null, folders: [inbox] },
    recipientAnnotation(id, { [ELSEWHERE]: JSON.stringify({ keepsCopy: false, addresses }) }),
  ];
}

function migratedStore(facts: readonly Fact[]) {
  const files = {
    database: new Database({ path: ':memory:', signature: SIGNATURE }),
    packs: new Packs(new MemoryPacks()),
  };
  const [journal, replayer] = [new MemoryJournal(), new Replayer(files)];
  for (const { kind, payload } of facts.map((fact) => encodeFact(fact))) journal.append(kind, payload);
  for (const record of journal.records) replayer.apply(record);
  return mountStore({ ...files, journal, clock: new TestClock(), random: new SeededRandom(1) });
}

/** The first storage group is old. In the second, Cy is renamed, Dora is removed, and no recipient has INFO. */
async function upgraded() {
  const { cluster, hoster, second } = hostingWorld();
  const create = (address: string) => second.createMailbox({ address, displayName: '', credential: null });
  const [cy, dora] = [await create(CY), await create(DORA)];
  await hoster('Set-Mailbox', { Identity: CY, PrimarySmtpAddress: 'cy.new@own.test' });
  await second.recipients.remove(dora.id);
  const old = migratedStore([
    ...oldRecipient(ANNA_ID, ANNA, [INFO]),
    ...oldRecipient(TEAM_ID, TEAM, [CY, DORA, INFO, FRIEND]),
  ]);
  const [handlers, answerSecond] = [handlersOver(old), cluster.answerCopy.bind(cluster)];
  const state = { isSecondOffline: false };
  cluster.answerCopy = async (group, method, body) => {
    if (group === GROUP) return JSON.parse(String(await handlers[method]?.(encodeBody(body), 'node1')) || '{}');
    if (state.isSecondOffline) throw new Problem('NotActive', 'Cannot ask Second: it is dismounted.');
    return await answerSecond(group, method, body);
  };
  const unresolved = referenceTo({ guid: UNRESOLVED_GUID, address: INFO });
  return {
    state,
    create,
    migrate: () => migrateReferences(cluster, storageGroupsOf(cluster.document())),
    stored: () => [ANNA_ID, TEAM_ID].map((id) => old.recipients.recipients(id)?.elsewhere.toSorted()),
    converted: [[unresolved], [referenceTo(cy), referenceTo(dora), unresolved, FRIEND].sort()],
  };
}

test('reference migration: old rows: addresses become GUIDs once, and what cannot be resolved is reported', async () => {
  const { create, migrate, stored, converted } = await upgraded();
  const report = await migrate();
  assert.equal(report.isComplete, true);
  assert.deepEqual(stored(), converted);
  assert.deepEqual(
    report.warnings.map((warning) => /(\S+@own.test) .*no recipient had (\S+)/.exec(warning)?.slice(1)),
    [ANNA, TEAM].map((owner) => [owner, INFO]),
  );
  for (const address of [DORA, INFO]) await create(address);
  assert.deepEqual(await migrate(), report);
  assert.deepEqual(stored(), converted);
});

test('reference migration: a storage group is offline: addresses that it may have wait for the next run', async () => {
  const { state, migrate, stored, converted } = await upgraded();
  state.isSecondOffline = true;
  assert.deepEqual(await migrate(), { isComplete: false, warnings: [] });
  assert.deepEqual(stored(), [[`? ${INFO}`], [`? ${CY}`, `? ${DORA}`, `? ${INFO}`, FRIEND]]);
  state.isSecondOffline = false;
  assert.equal((await migrate()).isComplete, true);
  assert.deepEqual(stored(), converted);
});
