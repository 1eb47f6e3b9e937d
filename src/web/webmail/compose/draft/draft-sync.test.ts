import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { JmapWorld, type Json } from '../../../../jmap/testing/jmap-world.ts';
import { JmapError } from '../../client/responses.ts';
import { emptyDraft, type Identity, saveIntervalMs } from './draft.ts';
import { type DraftServer, DraftSync, scheduledTimeOf } from './draft-sync.ts';

/** A saved draft with an attachment and an inline picture, on the real server. */
async function start(t: TestContext) {
  const world = await JmapWorld.start(t);
  const user = await world.addUser('jo@example.org');
  const { accountId } = user;
  const hooks = { afterCall: (_method: string): void => undefined };
  const server: DraftServer = {
    call: async (method, args, options) => {
      // This world has no hub.
      if (method === 'EmailSubmission/set') return { created: { it: { id: 'submitted' } } };
      const [[name, result]] = (await user.request([[method, args, '0']], options)).methodResponses;
      hooks.afterCall(method);
      if (name === 'error') throw new JmapError(result);
      return result;
    },
    ensureMailbox: async (_accountId, role) => (await user.call('Mailbox/query', { filter: { role } })).ids[0],
    uploadAgain: async () => null,
    upload: async (_accountId, content) => ({ blobId: await user.upload(await content.text()) }),
  };
  const attach = async (name: string, cid: string | null) => {
    return {
      key: name,
      name,
      cid,
      type: 'image/png',
      size: name.length,
      blob: { accountId, id: await user.upload(name) },
    };
  };
  const draft = emptyDraft({ accountId, email: 'jo@example.org' } as Identity);
  const sync = new DraftSync({ draft, uniqueId: 'unique', isDirty: false, obsolete: [] }, server);
  const attachments = [await attach('file', null), await attach('picture', 'p@x'), await attach('deleted', 'd@x')];
  sync.edit({ subject: 'first', html: '<img src="cid:p@x">', attachments, typed: { to: 'al@example.org' } });
  await sync.save();
  /** Each email's subject and the content of its attachments. */
  const stored = async (): Promise<string[]> => {
    const { list } = await user.call('Email/get', { ids: (await user.call('Email/query')).ids });
    const describe = async (email: Json) =>
      [email.subject, ...(await Promise.all(email.attachments.map((part: Json) => user.download(part.blobId))))].join();
    return (await Promise.all<string>(list.map(describe))).sort();
  };
  const reload = ({ state }: DraftSync) => new DraftSync(JSON.parse(JSON.stringify(state)), server);
  return { world, user, sync, hooks, stored, reload };
}

function saveAs(sync: DraftSync, subject: string): Promise<void> {
  sync.edit({ subject });
  return sync.save();
}

test('drafts: each response of a save is lost in turn: after a reload there is one complete draft', async (t) => {
  const { sync: first, hooks, stored, reload } = await start(t);
  let sync = first;
  for (let lost = 1; lost <= 5; lost++) {
    let calls = 0;
    hooks.afterCall = () => assert.notEqual(++calls, lost, 'lost');
    await assert.rejects(saveAs(sync, `${lost}`), /lost/);
    sync = reload(sync);
    await sync.save();
    assert.deepEqual(await stored(), [`${lost},picture,file`]);
  }
  await sync.discard();
  assert.deepEqual(await stored(), []);
});

test('drafts: a change during the last save: is saved too', async (t) => {
  const { sync, hooks, stored } = await start(t);
  hooks.afterCall = (method) => {
    if (method === 'Email/set' && sync.state.draft.subject === 'second') sync.edit({ subject: 'meanwhile' });
  };
  sync.edit({ subject: 'second' });
  await sync.flush();
  assert.deepEqual(await stored(), ['meanwhile,picture,file']);
});

test('drafts: the new version is refused: the old one stays', async (t) => {
  const { user, sync, stored } = await start(t);
  const blob = { accountId: user.accountId, id: await user.upload('new') };
  sync.edit({ attachments: sync.state.draft.attachments.map((each) => ({ ...each, blob, type: 'no type' })) });
  await assert.rejects(sync.save(), { type: 'invalidProperties' });
  assert.deepEqual(await stored(), ['first,picture,file']);
  assert.ok(sync.state.isDirty);
});

test('drafts: two tabs edit one: both versions are kept, with the attachments', async (t) => {
  const { sync, stored, reload } = await start(t);
  const other = reload(sync);
  await saveAs(sync, 'left');
  await saveAs(other, 'right');
  assert.ok(other.state.hasConflict);
  assert.deepEqual(await stored(), ['left,picture,file', 'right,picture,file']);
});

test('drafts: two tabs send one at once: one submits, and the other stops to ask', async (t) => {
  const { sync, reload } = await start(t);
  const tabs = [sync, reload(sync)];
  for (const [index, tab] of tabs.entries()) tab.edit({ subject: `tab ${index}` });
  const results = await Promise.all(tabs.map((tab) => tab.send({ delaySeconds: 0 }).catch(String)));
  assert.match(results.map(String).sort().join(), /Check the Sent folder.*,submitted$/);
});

test('drafts: a running autosave finds a conflict: the send that waits for it stops to ask', async (t) => {
  const { sync, reload } = await start(t);
  await saveAs(reload(sync), 'left');
  await Promise.all([saveAs(sync, 'right'), assert.rejects(sync.send({ delaySeconds: 0 }), /Check the Sent folder/)]);
  assert.equal(await sync.send({ delaySeconds: 0 }), 'submitted');
});

test('drafts: another client has sent it: sending stops to ask, and discarding spares the sent copy', async (t) => {
  const { user, sync, stored, reload } = await start(t);
  await user.call('Email/set', { update: { [sync.state.version!.id]: { keywords: {} } } });
  await reload(sync).discard();
  await assert.rejects(sync.send({ delaySeconds: 0 }), /Check the Sent folder/);
  assert.deepEqual(await stored(), ['first,picture,file', 'first,picture,file']);
});

test('drafts: the attachments are gone: the text is saved, and nothing is sent without them', async (t) => {
  const { world, sync, stored, reload } = await start(t);
  await reload(sync).discard();
  // The server keeps the parts of a destroyed draft for an hour.
  await world.clock.advance(2 * 3_600_000);
  await saveAs(sync, 'kept');
  assert.deepEqual(await stored(), ['kept']);
  await assert.rejects(sync.send({ delaySeconds: 0 }), /picture has not been uploaded/);
});

test('autosave: an hour of typing: writes few versions, and fewer of a large draft', () => {
  const savesInAnHour = (sizeBytes: number): number => {
    let saves = 0;
    for (let timeMs = 0; timeMs < 3_600_000;) timeMs += saveIntervalMs(sizeBytes, ++saves);
    return saves;
  };
  assert.deepEqual([2_000, 20_000_000].map(savesInAnHour), [17, 2]);
});

test('drafts: a picture as a data: URL, twice: is saved as one part, and the others keep their content', async (t) => {
  const { user, sync, stored } = await start(t);
  const logo = `<img src="data:image/png;base64,${btoa('logo')}" alt="">`;
  sync.edit({ html: `${logo}<img src="cid:p@x">${logo}` });
  await sync.save();
  await saveAs(sync, 'second');
  assert.deepEqual(await stored(), ['second,picture,logo,file']);
  const { list } = await user.call('Email/get', { ids: [sync.state.version!.id], fetchHTMLBodyValues: true });
  const source = JSON.stringify(list[0].bodyValues);
  assert.equal(source.split(`cid:${list[0].attachments[1].cid}`).length, 3);
  assert.doesNotMatch(source, /data:/);
});

test('drafts: scheduled: the message is dated and held for that time, also after a reload', async (t) => {
  const { user, sync, reload } = await start(t);
  const sendAt = '2040-01-31T08:00:00Z';
  await sync.send({ sendAt });
  const { list } = await user.call('Email/get', { ids: [sync.state.version!.id] });
  const times = [list[0].sentAt, list[0].receivedAt, scheduledTimeOf(reload(sync).state)];
  assert.deepEqual(times.map(Date.parse), Array(3).fill(Date.parse(sendAt)));
});
