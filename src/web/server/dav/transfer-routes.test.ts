import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { silentLogger } from '../../../base/logger.ts';
import { Problem } from '../../../base/problem.ts';
import { stallProofClock } from '../../../base/testing/stall-proof-clock.ts';
import { cardText, eventText, startDavWorld, targetOf } from '../../../dav/testing/dav-world.ts';
import { transferLimits } from '../../../dav/transfer/limits.ts';
import { bearerTokenOf, openApp } from '../http.ts';
import { addTransferRoutes } from './transfer-routes.ts';

async function start(t: TestContext) {
  const world = await startDavWorld(t);
  const users = { anna: await world.addUser('anna@a.test'), ben: await world.addUser('ben@a.test', 1) };
  const { app } = openApp({ logger: silentLogger });
  addTransferRoutes(app, {
    dav: world.client,
    clock: stallProofClock,
    logger: silentLogger,
    authenticate: async (request) => {
      const token = bearerTokenOf(request);
      if (token === 'anna' || token === 'ben') return users[token].user;
      throw new Problem('Unauthorized', 'Cannot continue.');
    },
  });
  const origin = await app.listen({ host: '127.0.0.1', port: 0 });
  t.after(() => app.close());
  const send = (token: string, path: string, body?: string | Uint8Array) =>
    fetch(`${origin}/transfer/${path}`, {
      headers: { authorization: `Bearer ${token}` },
      ...(body !== undefined && { method: 'POST', body }),
    });
  return { world, ...users, send };
}

test('transfer routes: a table of contacts is imported: it is exported as an attachment in both formats', async (t) => {
  const { send } = await start(t);
  const place = 'kind=addressBook&name=default';
  const report = await (await send('anna', `import?${place}`, 'Name;E-mail\nZoë;z@a.test\n;;x')).json();
  const skipped = [{ line: 3, name: '', reason: 'it has more cells than there are columns' }];
  assert.deepEqual(report, { added: 1, updated: 0, unchanged: 0, skippedCount: 1, skipped, warnings: [] });
  const cards = await send('anna', `export?${place}`);
  assert.match(cards.headers.get('content-disposition') ?? '', /^attachment; filename="Contacts.vcf"/);
  assert.match(await cards.text(), /^BEGIN:VCARD\r\n.*FN:Zoë\r\n.*END:VCARD\r\n$/s);
  assert.match(
    await (await send('anna', `export?${place}&format=csv`)).text(),
    /^First Name,.*\r\n,,,,,Zoë,.*z@a.test/,
  );
});

test('transfer routes: another version of a contact: replaces it, unless the import may only add', async (t) => {
  const { send } = await start(t);
  const place = 'kind=addressBook&name=default';
  const names = async () => (await (await send('anna', `export?${place}`)).text()).match(/(?<=FN:)\w+/g)?.sort();
  await send('anna', `import?${place}`, cardText('a', 'Old'));
  const file = cardText('a', 'New') + cardText('b', 'Other');
  const report = await (await send('anna', `import?${place}&existing=keep`, file)).json();
  const skipped = [{ name: 'New', reason: 'the mailbox has another version of it, which is kept' }];
  assert.partialDeepStrictEqual(report, { added: 1, updated: 0, skipped });
  assert.deepEqual(await names(), ['Old', 'Other']);
  await send('anna', `import?${place}`, file);
  assert.deepEqual(await names(), ['New', 'Other']);
});

test('transfer routes: no session, no right, a wrong or oversized file: each is refused with its reason', async (t) => {
  const { world, anna, send } = await start(t);
  const place = `kind=calendar&name=default&owner=${anna.user.guid}`;
  const refusal = async (...request: Parameters<typeof send>) => {
    const response = await send(...request);
    return `${response.status} ${((await response.json()) as { error: { code: string } }).error.code}`;
  };
  assert.equal(await refusal('', `export?${place}`), '401 Unauthorized');
  assert.equal(await refusal('ben', `export?${place}`), '404 NotFound');
  assert.equal(await refusal('anna', `export?${place}&format=csv`), '400 RequestInvalid');
  assert.equal(await refusal('anna', `import?${place}`, 'Name,Email\nA,a@a.test'), '422 FileInvalid');
  assert.equal(await refusal('anna', `import?${place}`, new Uint8Array(transferLimits.fileBytes + 1)), '422 TooLarge');
  await send('anna', `import?${place}`, eventText('one', 'SUMMARY:Doctor', 'CLASS:PRIVATE'));
  await world.client.share(targetOf(anna), 'ben@a.test', 'read');
  assert.equal(await refusal('ben', `import?${place}`, eventText('two')), '422 NotPermitted');
  const shared = await (await send('ben', `export?${place}`)).text();
  assert.deepEqual([shared.includes('BEGIN:VEVENT'), shared.includes('Doctor')], [true, false]);
});
