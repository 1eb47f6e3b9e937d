import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREVIOUS_LEVEL } from '../../../base/format-levels.ts';
import { temporaryProblem } from '../../../base/problem.ts';
import { GROUP } from '../../testing/fake-cluster.ts';
import { hostingWorld } from '../../testing/hosting-world.ts';

/** As Export-Csv writes it. `@` stands for `@own.test`. */
function exported(...rows: readonly Readonly<Record<string, string>>[]): string {
  const titles = [...new Set(rows.flatMap(Object.keys))];
  const lines = [titles, ...rows.map((row) => titles.map((title) => row[title] ?? ''))];
  const text = lines.map((cells) => `${cells.map((cell) => `"${cell.replaceAll('"', '""')}"`).join()}\r\n`).join('');
  return text.replace(/@(?![a-z])/g, '@own.test');
}

const row = (PrimarySmtpAddress: string, RecipientTypeDetails: string, more = {}) => ({
  PrimarySmtpAddress,
  RecipientTypeDetails,
  ...more,
});
const GROUP_TYPE = 'MailUniversalDistributionGroup';
const FIRM = exported(
  row('all@', GROUP_TYPE, { Members: 'sales@;BO@;b@', AcceptMessagesOnlyFromSendersOrMembers: 'bo@;sales@' }),
  row('sales@', GROUP_TYPE, { Members: 'anna@', RequireSenderAuthenticationEnabled: 'True', SendAs: 'bo@' }),
  row('info@', 'SharedMailbox', { FullAccess: 'anna@;sales@;info@', SendAs: 'anna@', Phone: '+49 30 0' }),
  row('fjord@', 'RoomMailbox', { Office: 'Floor "2", east', HiddenFromAddressListsEnabled: 'False' }),
  row('anna@', 'UserMailbox', { Title: '=Buyer;-1', Phone: '+49 30 1', GrantSendOnBehalfTo: 'bo@' }),
  row('bo@', 'UserMailbox', { EmailAddresses: 'SMTP:bo@;smtp:b@', HiddenFromAddressListsEnabled: 'True' }),
  row('search@', 'DiscoveryMailbox'),
);

function start() {
  const world = hostingWorld();
  const { cluster, hoster } = world;
  const run = async (FromCsv: string, as = hoster) => {
    cluster.progress.length = 0;
    const rows = await as('New-Mailbox', { FromCsv, ...(as === hoster && { StorageGroup: GROUP }) });
    return {
      changed: rows.map((each) => `${String(each['Alias'])} ${String(each['RecipientTypeDetails'])}`),
      told: cluster.progress.join('\n'),
    };
  };
  /** The values of all rows, without the domain. */
  const shown = async (command: string, name: string, ...columns: string[]) => {
    const rows = await hoster(command, { Identity: `${name}@own.test` });
    const values = rows.flatMap((each) => columns.map((column) => each[column]));
    return values.join(' ').replaceAll('@own.test', '');
  };
  return { ...world, run, shown };
}

async function checkFirm({ shown }: ReturnType<typeof start>): Promise<void> {
  const restrictions = [
    'AcceptMessagesOnlyFrom',
    'AcceptMessagesOnlyFromDLMembers',
    'RequireSenderAuthenticationEnabled',
  ];
  const expected = [
    ['Get-DistributionGroup', 'all', [...restrictions, 'MemberCount'], 'bo sales false 2'],
    ['Get-DistributionGroup', 'sales', [...restrictions, 'MemberCount'], '  true 1'],
    ['Get-ADPermission', 'sales', ['User'], 'bo'],
    ['Get-MailboxPermission', 'info', ['User', 'SendAs'], 'anna true sales false'],
    ['Get-Mailbox', 'anna', ['GrantSendOnBehalfTo'], 'bo'],
    ['Get-User', 'anna', ['Title', 'Phone'], '=Buyer;-1 +49 30 1'],
    ['Get-User', 'fjord', ['RecipientTypeDetails', 'Office'], 'RoomMailbox Floor "2", east'],
    ['Get-User', 'b', ['HiddenFromAddressListsEnabled'], 'true'],
  ] as const;
  for (const [command, name, columns, values] of expected) assert.equal(await shown(command, name, ...columns), values);
}

test("lists: a firm's export: all is created, and a second run writes nothing", async () => {
  const world = start();
  const first = await world.run(FIRM);
  const kinds = [`all ${GROUP_TYPE}`, `sales ${GROUP_TYPE}`, 'info SharedMailbox', 'fjord RoomMailbox'];
  assert.deepEqual(first.changed, [...kinds, 'anna UserMailbox', 'bo UserMailbox']);
  assert.match(
    first.told,
    /line 8: left out: a DiscoveryMailbox.*Members added: 3. Permissions added: 7. Left out: 0$/s,
  );
  await checkFirm(world);
  const records = world.records();
  const second = await world.run(FIRM);
  assert.match(second.told, /Members added: 0. Permissions added: 0. Left out: 0\n6 of 6 already existed$/);
  assert.deepEqual([second.changed, world.records()], [[], records]);
});

test('lists: a failover at any request: running it again completes it', async () => {
  for (let failing = 0, isComplete = false; !isComplete; failing += 3) {
    const world = start();
    const answerCopy = world.cluster.answerCopy?.bind(world.cluster);
    let requests = 0;
    world.cluster.answerCopy = async (...request) => {
      if (requests++ >= failing) throw temporaryProblem('NotActive', 'Cannot ask: no copy is active.');
      return await answerCopy?.(...request);
    };
    isComplete = await world.run(FIRM).then(
      () => true,
      () => false,
    );
    world.cluster.answerCopy = answerCopy;
    if (!isComplete) await world.run(FIRM);
    await checkFirm(world);
  }
});

test('lists: a newer list: its texts count, and nothing is lost or converted', async () => {
  const world = start();
  await world.run(FIRM);
  const { changed, told } = await world.run(
    exported(
      row('info@', 'UserMailbox', { Phone: '+49 30 9', FullAccess: '' }),
      row('anna@', 'SharedMailbox', { Phone: '' }),
      row('bo@', 'UserMailbox', { HiddenFromAddressListsEnabled: 'False' }),
    ),
  );
  assert.deepEqual(changed, ['info SharedMailbox']);
  assert.match(told, /Not used: the type of anna.*3 of 3 already existed. Changed: 1$/s);
  assert.equal(await world.shown('Get-User', 'info', 'Phone'), '+49 30 9');
  await checkFirm(world);
  await assert.rejects(world.run(exported(row('anna@', 'Group'), row('all@', 'Room'))), /is a mailbox.*is a group/);
});

test('lists: unknown members, a loop and unknown senders: left out and counted, and no group is open', async () => {
  const { run, shown } = start();
  const { told } = await run(
    exported(
      row('anna@', 'User'),
      row('a@', 'Group', { Members: 'b@; Berg, Anna <anna@>; gone@; pat@far.test' }),
      row('b@', 'Group', { Members: 'a@, anna@' }),
      row('c@', 'Group', { Members: 'anna@', AcceptMessagesOnlyFrom: 'own.test/Users/Anna' }),
    ),
  );
  assert.match(
    told,
    /line 5: AcceptMessagesOnlyFrom has entries.*gone@own.test.*send connector.*line 4: .*no members/s,
  );
  assert.match(told, /Members added: 3. Permissions added: 0. Left out: 4$/);
  const counts = ['a', 'b', 'c'].map((name) => shown('Get-DistributionGroup', name, 'MemberCount'));
  assert.deepEqual(await Promise.all(counts), ['2', '1', '0']);
});

test("lists: a customer's help desk: it grants no more than its commands would, and learns nothing", async () => {
  const { as, run, shown } = start();
  await run(FIRM + FIRM.split('\r\n')[5]?.replace('anna@own', 'max@rival'));
  const rights = { SendAs: 'anna@', GrantSendOnBehalfTo: 'anna@' };
  const list = (stranger: string) =>
    exported(row('bo@', 'Shared', { ...rights, FullAccess: stranger }), row('fjord@', 'Room', rights));
  const helpDesk = as(['own.test'], 'Recipient Administrator');
  assert.match((await run(list('max@rival.test'), helpDesk)).told, /Permissions added: 2. Left out: 3/);
  const [known, unknown] = [await run(list('max@rival.test'), helpDesk), await run(list('xam@rival.test'), helpDesk)];
  assert.equal(known.told.replace('max@', 'xam@'), unknown.told);
  const bos = [await shown('Get-ADPermission', 'bo', 'User'), await shown('Get-MailboxPermission', 'bo', 'User')];
  assert.deepEqual([...bos, await shown('Get-Mailbox', 'bo', 'GrantSendOnBehalfTo')], ['', '', '']);
});

test('lists: during an upgrade: all but the profiles is created, and they follow in a later run', async () => {
  const world = start();
  const { formatLevel } = world.cluster;
  world.cluster.formatLevel = PREVIOUS_LEVEL;
  assert.match((await world.run(FIRM)).told, /Not used: phones/);
  world.cluster.formatLevel = formatLevel;
  assert.match((await world.run(FIRM)).told, /Changed: 3$/);
  await checkFirm(world);
});
