/** What becomes of the records that a copy had and the one that took over had not (S20). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { present } from '../../src/base/assert.ts';
import { Problem } from '../../src/base/problem.ts';
import { parseMessage } from '../../src/mail/message/mime.ts';
import type { ReturnMail } from '../../src/replication/passive/mail-return.ts';
import { ADDRESS } from '../../src/sim/clients/client.ts';
import { stopProcess } from '../../src/sim/faults/hang-faults.ts';
import type { SimulatedHost } from '../../src/sim/host/simulated-host.ts';
import { type Stage, scenario } from '../../src/sim/scenario.ts';
import { STORAGE_GROUP } from '../../src/sim/simulated-cluster.ts';
import { COMMAND_ID_BYTES } from '../../src/store/idempotency/command-facts.ts';

const ASYNC = { mode: 'async' } as const;

/**
 * The active copy goes on behind a cut, as `work` says, and loses its power; the other one takes over without all that.
 */
async function partWith(
  stage: Stage,
  work: () => Promise<unknown>,
): Promise<{ lost: SimulatedHost; won: SimulatedHost }> {
  const { active: lost, passive: won } = stage;
  await stage.deliver(2);
  await stage.sleep(500);
  stage.cut(lost.name, won.name);
  await work();
  lost.losePower();
  stage.heal();
  await stage.servesOn(won, 8_000);
  return { lost, won };
}

function waiting(host: SimulatedHost): number {
  return host.copy.upkeep.facts().quarantine.waiting;
}

async function isBack(stage: Stage, host: SimulatedHost, messages: number, withinMs = 10_000): Promise<void> {
  const seen = (): boolean => host.liveView !== undefined && host.copy.upkeep.facts().quarantine.messages === messages;
  await stage.becomes(
    `${messages} messages were in quarantine, and none waits`,
    () => seen() && waiting(host) === 0,
    withinMs,
  );
}

test('S20: the old active copy returns: its lost mail is back, each message once, and what else was lost is listed', async () => {
  await scenario(async (stage) => {
    const { client } = stage.cluster;
    const { lost } = await partWith(stage, async () => {
      await stage.deliver(2);
      await client.append();
      const [first] = (await stage.look()).messages;
      await client.changes.flag('INBOX', present(first, 'A message is there'));
    });
    assert.equal((await stage.look()).messages.length, 2);
    lost.start();
    await stage.well();
    await isBack(stage, lost, 3);
    assert.equal((await stage.look()).messages.length, 5);
    const rows = await lost.copy.quarantine.changes();
    assert.deepEqual(
      rows.map(({ type, mailbox, state }) => [type, mailbox, state]),
      [
        ['MessageDelivered', 'anna@example.org', 'There'],
        ['MessageDelivered', 'anna@example.org', 'There'],
        ['MessagesAppended', 'anna@example.org', 'There'],
        ['FlagsChanged', 'anna@example.org', 'Lost'],
      ],
    );
  }, ASYNC);
});

test('S20: mail that the dumpster has brought back already: is not there twice, also when its owner has deleted it since', async () => {
  await scenario(async (stage) => {
    const { lost } = await partWith(stage, () => stage.send(2));
    const isRedelivered = (): boolean => stage.cluster.hub.queue?.queuedMessages === 0;
    await stage.becomes('the dumpster is through', isRedelivered, 5_000);
    const third = (await stage.look()).messages[2];
    await stage.cluster.client.changes.expunge('INBOX', present(third, 'The dumpster gave it back'));
    lost.start();
    await stage.well();
    await isBack(stage, lost, 2);
    assert.equal((await stage.look()).messages.length, 3);
  }, ASYNC);
});

test('S20: a message that was deleted in the moments that were lost: does not come back (M8)', async () => {
  await scenario(async (stage) => {
    const { lost } = await partWith(stage, async () => {
      await stage.cluster.client.append();
      const added = (await stage.look()).messages.at(-1);
      assert(await stage.cluster.client.changes.expunge('INBOX', present(added, 'It was added')));
    });
    lost.start();
    await stage.well();
    await isBack(stage, lost, 1);
    assert.equal((await stage.look()).messages.length, 2);
  }, ASYNC);
});

test('S20: the old active copy dies again while its mail goes back: in the end each message is there once', async () => {
  for (const afterMs of [0, 3, 6, 9, 12, 20]) {
    await scenario(async (stage) => {
      const { lost } = await partWith(stage, async () => {
        await stage.deliver(4);
        await stage.cluster.client.append();
      });
      lost.start();
      const isSending = (): boolean => (stage.cluster.serving?.view?.endLsn ?? 0) % 2 ** 32 > 1;
      await stage.becomes('the first message is back', isSending, 10_000);
      await stage.sleep(afterMs);
      lost.losePower();
      await stage.sleep(1_000);
      lost.start();
      await stage.well();
      await isBack(stage, lost, 5);
      assert.equal((await stage.look()).messages.length, 7);
    }, ASYNC);
  }
});

test('S20: nobody takes the mail, then somebody does: it waits as long as that, says so, and is tried again', async () => {
  let isRefusing = true;
  const refusing: (returnMail: ReturnMail) => ReturnMail = (returnMail) => async (host) => {
    const mail = await returnMail(host);
    const refused = { outcome: 'refused', code: 'MailboxFull', message: 'the mailbox is full' } as const;
    return {
      ...mail,
      deliver: (delivery) =>
        isRefusing
          ? Promise.resolve(delivery.recipients.map((recipient) => ({ recipient, ...refused })))
          : mail.deliver(delivery),
    };
  };
  await scenario(
    async (stage) => {
      const { lost } = await partWith(stage, () => stage.deliver(2));
      lost.start();
      await stage.well();
      await stage.becomes('two messages wait', () => waiting(lost) === 2, 15_000);
      const [row] = await lost.copy.quarantine.changes();
      assert.equal(row?.state, 'Waiting');
      assert.match(row.what, /not taken: the mailbox is full/);
      isRefusing = false;
      await isBack(stage, lost, 2, 20_000);
      assert.equal((await stage.look()).messages.length, 4);
    },
    { ...ASYNC, ports: { wrapReturn: refusing } },
  );
});

test('S20: the old active copy takes over itself before its mail is back: it brings it back to itself', async () => {
  await scenario(async (stage) => {
    const { lost, won } = await partWith(stage, () => stage.deliver(2));
    lost.start();
    const hasPutAside = (): boolean => stage.files(lost, 'copy/quarantine').length > 0;
    await stage.becomes('the tail is put aside', hasPutAside, 5_000);
    await stage.sleep(50);
    won.losePower();
    await stage.servesOn(lost, 8_000);
    await isBack(stage, lost, 2);
    assert.equal((await stage.look()).messages.length, 4);
  }, ASYNC);
});

test('S20: two copies have the same tail, and bring it back at the same moment: each message is there once', async () => {
  let arrived = 0;
  const bothAreHere = Promise.withResolvers<undefined>();
  const together: (returnMail: ReturnMail) => ReturnMail = (returnMail) => async (host) => {
    const mail = await returnMail(host);
    return {
      ...mail,
      put: async (place, message) => {
        arrived += 1;
        if (arrived === 2) bothAreHere.resolve(undefined);
        await bothAreHere.promise;
        await mail.put(place, message);
      },
    };
  };
  await scenario(
    async (stage) => {
      const { active, cluster } = stage;
      const [won, other] = cluster.hosts.filter((host) => host !== active);
      assert(won !== undefined && other !== undefined);
      await stage.deliver(1);
      await stage.look();
      stage.cut(active.name, won.name);
      const appending = cluster.client.append();
      const delivery = stage.startDelivery();
      await stage.sleep(40);
      active.losePower();
      stage.heal();
      // The client gives up before its APPEND can be said again.
      stage.cut('client', won.name);
      await appending;
      stage.heal();
      await stage.servesOn(won, 8_000);
      active.start();
      await delivery.ended;
      await stage.well();
      for (const host of [active, other]) await isBack(stage, host, 2);
      assert.equal(arrived, 2);
      assert.equal((await stage.look()).messages.length, 3);
    },
    { nodes: ['node1', 'node2', 'node3'], ports: { wrapReturn: together } },
  );
});

test('S20: a tail that an ordered seed has put aside: its mail stays there until it is asked for', async () => {
  await scenario(
    async (stage) => {
      // Far behind, so that the database of the old active copy has it all: only a seed helps.
      const { active: lost, passive: won } = stage;
      await stage.deliver(2);
      await stage.sleep(500);
      stage.cut(lost.name, won.name);
      while ((lost.view?.generation ?? 0) < 30) await stage.deliver(1);
      const delivered = (await stage.look()).messages.length;
      await stage.sleep(15_000);
      lost.kill();
      stage.heal();
      await stage.stays('nobody serves', () => stage.cluster.serving === undefined, 10_000);
      assert.equal((await won.service?.force(STORAGE_GROUP))?.kind, 'moved');
      await stage.servesOn(won, 5_000);
      lost.start();
      await stage.becomes('it is failed', () => lost.liveView?.state === 'failed', 20_000);
      await stage.seed(lost, won);
      await stage.well();
      await stage.becomes('it says what is aside', () => lost.copy.upkeep.facts().quarantine.aside > 20, 10_000);
      await stage.sleep(20_000);
      assert.equal((await stage.look()).messages.length, 2);
      assert.equal((await lost.copy.quarantine.changes())[0]?.state, 'Aside');
      assert.equal(await lost.copy.quarantine.returnAll(), 1);
      await stage.becomes('nothing is aside', () => lost.copy.upkeep.facts().quarantine.aside === 0, 10_000);
      await isBack(stage, lost, delivered - 2, 30_000);
      assert.equal((await stage.look()).messages.length, delivered);
    },
    { ...ASYNC, fileSizeBytes: 12_288 },
  );
});

/** As an active copy whose disk is nearly full: it refuses as a whole, and not recipient by recipient. */
function refusingWhile(isRefusing: () => boolean): (returnMail: ReturnMail) => ReturnMail {
  const refuse = (): Promise<never> => Promise.reject(new Problem('DiskFull', 'the disk is nearly full'));
  return (returnMail) => async (host) => {
    const mail = await returnMail(host);
    return {
      ...mail,
      deliver: (delivery) => (isRefusing() ? refuse() : mail.deliver(delivery)),
      put: (place, message) => (isRefusing() ? refuse() : mail.put(place, message)),
    };
  };
}

function saysBack({ cluster }: Stage): boolean {
  return cluster.story.lines.some((line) => line.includes('the mail in quarantine is back'));
}

test('S20: the active copy takes nothing for a while: all that waits is counted, and is not said to be back before it is', async () => {
  let isRefusing = true;
  await scenario(
    async (stage) => {
      const { lost } = await partWith(stage, () => Promise.all([stage.deliver(2), stage.cluster.client.append()]));
      lost.start();
      await stage.well();
      await stage.becomes('three messages wait', () => waiting(lost) === 3, 15_000);
      for (const { what } of await lost.copy.quarantine.changes()) assert.match(what, /not taken: .* nearly full/);
      assert(!saysBack(stage));
      isRefusing = false;
      await isBack(stage, lost, 3, 20_000);
      assert(saysBack(stage));
    },
    { ...ASYNC, ports: { wrapReturn: refusingWhile(() => isRefusing) } },
  );
});

test('S20: the active copy cannot be called: what waits is counted all the same', async () => {
  let isAway = true;
  const wrapReturn: (returnMail: ReturnMail) => ReturnMail = (returnMail) => (host) =>
    isAway ? Promise.reject(new Problem('Unreachable', 'no answer in time')) : returnMail(host);
  await scenario(
    async (stage) => {
      const { lost } = await partWith(stage, () => stage.deliver(2));
      lost.start();
      await stage.well();
      await stage.becomes('two messages wait', () => waiting(lost) === 2, 15_000);
      isAway = false;
    },
    { ...ASYNC, ports: { wrapReturn } },
  );
});

test('S20: what a session added has come back, and a second takeover loses it again: it comes back as it was', async () => {
  let isRefusing = true;
  await scenario(
    async (stage) => {
      const { lost, won } = await partWith(stage, () => stage.cluster.client.append());
      lost.start();
      await stage.well();
      await stage.becomes('it waits', () => waiting(lost) === 1, 15_000);
      won.losePower();
      await stage.servesOn(lost, 8_000);
      isRefusing = false;
      await isBack(stage, lost, 1, 20_000);
      const added = (await stage.look()).messages.at(-1);
      lost.losePower();
      won.start();
      await stage.servesOn(won, 8_000);
      lost.start();
      await isBack(stage, lost, 2, 20_000);
      assert.equal((await stage.look()).messages.at(-1)?.sha256, added?.sha256);
    },
    { ...ASYNC, ports: { wrapReturn: refusingWhile(() => isRefusing) } },
  );
});

test('M7: an APPEND is said again to a copy that was superseded and does not know it: nothing is logged that could come back', async () => {
  await scenario(async (stage) => {
    const { active, passive } = stage;
    await stage.deliver(2);
    const { store } = present(active.serving, 'It serves');
    const inbox = present(store.folderByName(store.mailboxByAddress(ADDRESS)?.id ?? 0, 'INBOX'), 'It has mail');
    const goOn = stopProcess(stage.cluster, active, 'service');
    await stage.servesOn(passive, 8_000);
    const bytes = Buffer.from('Subject: once\r\n\r\nonly\r\n');
    const message = { bytes, structure: parseMessage(bytes), flags: 0, keywords: [], internalDateMs: 0 };
    const once = { id: Buffer.alloc(COMMAND_ID_BYTES), saidSinceLsn: store.commandsRecordedAt };
    const { appliedLsn } = present(active.database, 'It is open');
    const refused = assert.rejects(store.append(inbox.id, [message], once), { code: 'NotActive' });
    await stage.sleep(15_000);
    assert.equal(active.liveView?.endLsn, appliedLsn);
    goOn();
    await stage.well();
    await refused;
  });
});

test('S20: a copy looks at its tail before it has replayed the making of the folder: the mail is not given up for that', async () => {
  const replayLagMs = 15_000;
  await scenario(
    async (stage) => {
      const standby = stage.cluster.host('node3');
      await partWith(stage, async () => {
        await stage.cluster.client.append();
        await stage.catchesUp(standby, 1_000);
      });
      await stage.sleep(3 * replayLagMs);
      assert.equal((await stage.look()).messages.length, 3);
    },
    {
      ...ASYNC,
      nodes: ['node1', 'node2', 'node3'],
      traits: { node3: { standby: { replayLagMs, truncationLagMs: 0 } } },
    },
  );
});
