import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScramClient } from '../../access/testing/scram-client.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock } from '../../base/testing/manual-clock.ts';
import { loginWorld, makeUser, moveMailbox, PASSWORD } from '../../directory/testing/login-world.ts';
import type { LoginProtocol, ProtocolSettings } from '../../settings/protocol-settings.ts';
import { RoleTraffic } from '../common/role-traffic.ts';
import { countedLogins } from './counted-logins.ts';
import { LastLogins } from './last-logins.ts';
import { OpenSessions } from './open-sessions.ts';

const [ANNA, BO, CY] = ['anna@example.test', 'bo@example.test', 'cy@example.test'];
const remoteAddress = '192.0.2.1';

async function setUp() {
  const world = await loginWorld();
  const { authenticator, clock, done, first, second } = world;
  // Its clock stands still, so it saves nothing.
  const lastLogins = new LastLogins({ path: '', clock: new ManualClock(), logger: silentLogger });
  const counts = {
    authenticator,
    traffic: new RoleTraffic(),
    lastLogins,
    sessions: new OpenSessions(authenticator, clock),
  };
  const logIn = (protocol: LoginProtocol, user: string, password = PASSWORD) =>
    done(countedLogins(counts, protocol)({ user, password, remoteAddress }));
  const outcome = async (...login: Parameters<typeof logIn>) => (await logIn(...login)).outcome;
  const set = async (address: string, settings: Partial<ProtocolSettings>): Promise<void> => {
    const { store } = first.store.mailboxByAddress(address) ? first : second;
    await store.recipients.change(store.mailboxByAddress(address)?.id ?? 0, { settings });
  };
  return { ...world, counts, logIn, outcome, set, anna: await makeUser(first.store, ANNA) };
}

test('protocols per user: a cached password, an app password, SCRAM and LDAP: refused for that protocol only', async () => {
  const { first, anna, directory, counts, done, outcome, set } = await setUp();
  directory.people.push({ id: 'cy', identity: 'cy', addresses: [CY], displayName: '' });
  const { password } = await first.store.recipients.access.addAppPassword(anna.id, 'Phone');
  const byScram = async (protocol: LoginProtocol) => {
    const client = new ScramClient(ANNA, PASSWORD);
    const exchange = countedLogins(counts, protocol).scram?.begin(remoteAddress) ?? assert.fail();
    const challenge = await done(exchange.next(client.first()));
    assert.ok(challenge.outcome === 'challenge');
    await done(exchange.next(client.final(challenge.message)));
    return (await done(exchange.next(''))).outcome;
  };
  const all = async (protocol: LoginProtocol) => [
    await outcome(protocol, ANNA),
    await outcome(protocol, ANNA, password),
    await outcome(protocol, 'cy'),
    await byScram(protocol),
  ];
  for (const [protocol, settings] of [
    ['IMAP', { isImapEnabled: false }],
    ['POP3', { isPopEnabled: false }],
    ['ManageSieve', { isManageSieveEnabled: false }],
    ['JMAP', { isJmapEnabled: false }],
    ['DAV', { isDavEnabled: false }],
    ['SMTP', { isSmtpDisabled: true }],
  ] as const) {
    assert.deepEqual(await all(protocol), Array(4).fill('ok'), protocol);
    for (const address of [ANNA, CY]) await set(address, settings);
    assert.deepEqual(await all(protocol), Array(4).fill('disabled'), protocol);
  }
  assert.equal(await outcome('IMAP', ANNA, 'a guess'), 'wrong');
});

test("protocols per user: open sessions: those of the protocol end, also a delegate's, and a move keeps the setting", async () => {
  const { first, second, anna, logIn, outcome, session, set } = await setUp();
  const bo = await makeUser(second.store, BO);
  await first.store.recipients.access.setAccess(anna.id, bo.guid, 'full');
  const delegated = `${BO}/${ANNA}`;
  const logins = [
    ['IMAP', ANNA],
    ['IMAP', delegated],
    ['POP3', ANNA],
    ['SMTP', delegated],
    ['IMAP', BO],
  ] as const;
  const sessions: ReturnType<typeof session>[] = [];
  for (const [protocol, user] of logins) sessions.push(session(await logIn(protocol, user)));
  const ends = () => Array.fromAsync(sessions, (ended) => ended());
  assert.deepEqual(await ends(), [0, 0, 0, 0, 0]);
  await set(ANNA, { isImapEnabled: false, isSmtpDisabled: true });
  assert.deepEqual(await ends(), [1, 1, 0, 0, 0]);
  await moveMailbox(anna.guid, first.store, second.store);
  const outcomes = await Array.fromAsync(logins, ([protocol, user]) => outcome(protocol, user));
  assert.deepEqual(outcomes, ['disabled', 'disabled', 'ok', 'ok', 'ok']);
  await set(BO, { isPopEnabled: false });
  await set(ANNA, { isImapEnabled: true });
  assert.deepEqual([await outcome('POP3', delegated), await outcome('IMAP', ANNA)], ['disabled', 'ok']);
});
