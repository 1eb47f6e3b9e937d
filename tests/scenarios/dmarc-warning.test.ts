/** The webmail's DMARC warning, from the real check against a local DNS server through delivery and JMAP. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../src/base/logger.ts';
import { ManualClock } from '../../src/base/testing/manual-clock.ts';
import { AuthenticationWorker } from '../../src/integrations/mailauth/authentication-worker.ts';
import { MailAuthentication } from '../../src/integrations/mailauth/mail-authentication.ts';
import { DnsServer } from '../../src/integrations/mailauth/testing/dns-server.ts';
import { getEmail } from '../../src/jmap/testing/emails.ts';
import { JmapWorld } from '../../src/jmap/testing/jmap-world.ts';
import { parseMessage } from '../../src/mail/message/mime.ts';
import { encodeStructure } from '../../src/mail/message/structure/structure-codec.ts';
import { encodeTrace } from '../../src/mail/transit/delivery-trace.ts';
import { emailIdOf } from '../../src/mailbox/account/object-ids.ts';
import { newDelivery } from '../../src/store/testing/store-world.ts';
import { dmarcWarning } from '../../src/web/webmail/message/sender-checks.ts';

const JO = 'jo@example.test';
const [BANK, FORGER, ROUTER] = ['192.0.2.1', '192.0.2.9', '10.0.0.1'];
const FROM = 'From: service@bank.test';

const claiming = (result: string): string =>
  `Return-Path: <>\r\nDelivered-To: ${JO}\r\nAuthentication-Results: ${result}\r\n${FROM}`;

const cases = [
  [BANK, FROM, undefined],
  [FORGER, 'From: x@no-record.test', undefined],
  [FORGER, FROM, 'failed'],
  [FORGER, claiming('example.test; dmarc=pass'), 'failed'],
  [FORGER, claiming('other.test; dmarc=pass'), 'failed'],
  [BANK, claiming('other.test; dmarc=fail'), undefined],
  [ROUTER, claiming('example.test; dmarc=pass'), 'failed'],
  [FORGER, `From: x@no-record.test\r\n${FROM}`, 'incomplete'],
  [FORGER, `${FROM}\r\nX-Padding: x${'\r\n x'.repeat(5_000)}`, 'incomplete'],
] as const;

test('DMARC warning: a forger claims a result or prevents the check: the reader is still warned', async (t) => {
  const dns = new DnsServer();
  dns.texts.set('bank.test', `v=spf1 ip4:${BANK} -all`).set('_dmarc.bank.test', 'v=DMARC1; p=none');
  const worker = new AuthenticationWorker({ dnsServers: [await dns.start()] }, silentLogger);
  t.after(() => worker.close());
  t.after(() => dns.stop());
  const checks = new MailAuthentication({
    worker,
    clock: new ManualClock(),
    logger: silentLogger,
    server: () => 'example.test',
    checksSenders: () => true,
    lookUpText: async () => [],
  });
  const jo = await (await JmapWorld.start(t)).addUser(JO);
  for (const [index, [clientAddress, header, expected]] of cases.entries()) {
    const envelope = { sender: 'service@bank.test', clientAddress, clientName: 'mx.bank.test', isExempt: false };
    const { bytes, results } = await checks.check({ ...envelope, bytes: Buffer.from(`${header}\r\n\r\n${index}\r\n`) });
    const trace = encodeTrace({ received: 'from mx.bank.test', names: new Map(), results });
    await jo.store.deliver(
      newDelivery(index + 1, [JO], { bytes, structure: encodeStructure(parseMessage(bytes)), trace }),
    );
    const id = emailIdOf(jo.store, jo.store.message(jo.inbox.id, index + 1)?.bodyId ?? 0);
    const { headers } = await getEmail(jo, id, { properties: ['headers'] });
    assert.equal(dmarcWarning(headers), expected, `case ${index}: ${results}`);
  }
});
