/** No built-in limit or default may stop one node that serves a whole site, as it does after a failover. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../../scripts/source-tree.ts';
import { RECENT_LOGINS } from '../../src/admin/recipients/sign-in/login-methods.ts';
import { admissionLimits } from '../../src/base/wire/admission.ts';
import { LISTEN_BACKLOG } from '../../src/base/wire/connection-limiter.ts';
import { MAX_OPEN_REQUESTS } from '../../src/base/wire/rpc.ts';
import { directoryLimits, knownLoginLimits } from '../../src/copy-api/limits.ts';
import { davLimits } from '../../src/dav/limits.ts';
import { RECALLED_SESSIONS } from '../../src/directory/sign-in/web-sessions.ts';
import { jmapLimits } from '../../src/jmap/core/limits.ts';
import { MAX_LOGINS } from '../../src/processes/common/login-table.ts';
import { MAX_CONNECTIONS } from '../../src/settings/connection-settings.ts';
import { defaultImapSettings } from '../../src/settings/imap-settings.ts';
import { emailLimits } from '../../src/store/emails/limits.ts';
import { requestKinds } from '../../src/web/server/jmap/limits.ts';
import { selfServiceLimits } from '../../src/web/server/self-service/limits.ts';

const USERS = 10_000;
const OF_A_USER = { imapConnections: 3, httpConnections: 2, browsers: 2, accounts: 4, folders: 50 };
const CONNECTIONS = OF_A_USER.imapConnections + OF_A_USER.httpConnections;

const web = selfServiceLimits.connections;
const unit = readFileSync(join(projectRoot, 'packaging/holdfast.service'), 'utf8');
const openFiles = Number(/^LimitNOFILE=(\d+)$/m.exec(unit)?.[1]);

/** Each limit, and how much of it one user needs. */
const limits: Record<string, readonly [number, number]> = {
  'IMAP connections': [defaultImapSettings.maxConnections, OF_A_USER.imapConnections],
  'the listen backlog': [LISTEN_BACKLOG, OF_A_USER.imapConnections],
  'connections that wait for their turn': [admissionLimits.waitingConnections, CONNECTIONS],
  'known logins': [knownLoginLimits.maxEntries, 1],
  'last logins': [MAX_LOGINS, RECENT_LOGINS],
  'cached directory users': [directoryLimits.maxCachedUsers, 1],
  'cached calendar users': [davLimits.cachedUsers, 1],
  'HTTP connections': [web.total, 2 * OF_A_USER.httpConnections],
  'HTTP connections before their login': [web.unauthenticated, OF_A_USER.httpConnections],
  'the same from one address': [web.unauthenticatedPerAddress, OF_A_USER.browsers / 2],
  'event streams': [requestKinds.events.total, OF_A_USER.browsers],
  'JMAP API requests': [requestKinds.api.total, OF_A_USER.browsers],
  'JMAP session requests': [requestKinds.session.total, OF_A_USER.browsers],
  'waits for states': [MAX_OPEN_REQUESTS, OF_A_USER.browsers * OF_A_USER.accounts],
  'cached JMAP accounts': [jmapLimits.cachedAccounts, OF_A_USER.accounts],
  'recalled web sessions': [RECALLED_SESSIONS, OF_A_USER.browsers],
  'counted HTTP logins': [selfServiceLimits.httpClients, OF_A_USER.httpConnections],
  'the email index': [emailLimits.trackedFolders, emailLimits.mailboxWeight + OF_A_USER.folders],
};

test('site limits: 10,000 users on one node: each limit has room for them', () => {
  assert.deepEqual(
    Object.entries(limits).filter(([, [limit, ofUser]]) => limit < USERS * ofUser),
    [],
  );
});

test('site limits: IMAP, POP3, ManageSieve and HTTP with the most connections: the unit allows as many files', () => {
  assert.ok(openFiles > 4 * MAX_CONNECTIONS);
});

test('site limits: an office of 1,500 behind one address: it needs no exemption for IMAP', () => {
  assert.ok(defaultImapSettings.maxConnectionsPerAddress >= 1_500 * OF_A_USER.imapConnections);
});
