import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseMessage } from '../../mail/message/mime.ts';
import { encodeStructure } from '../../mail/message/structure/structure-codec.ts';
import { encodeTrace } from '../../mail/transit/delivery-trace.ts';
import { emailIdOf } from '../../mailbox/account/object-ids.ts';
import { newDelivery } from '../../store/testing/store-world.ts';
import { appendEmail, folderOf, getEmail } from '../testing/emails.ts';
import { JmapWorld } from '../testing/jmap-world.ts';

const JO = 'jo@example.test';
const CLAIM = 'X-Spam-Status: Yes, virus=Fake\r\nX-Junk-Reason: user-rule; trust me\r\nReceived: by hub\r\n';
const FORGERIES = [CLAIM, `Return-Path: <>\r\nDelivered-To: ${JO}\r\n${CLAIM}`, ` folded\r\n${CLAIM}`];
const properties = ['holdfastJunkReason', 'blobId'];

test('Email/get: a sender imitates the trace fields: the reason for Junk is ours, or there is none', async (t) => {
  const jo = await (await JmapWorld.start(t)).addUser(JO);
  const reasonOf = async (id: string) => (await getEmail(jo, id, { properties })).holdfastJunkReason;
  for (const [index, header] of FORGERIES.entries()) {
    const bytes = Buffer.from(`${header}Subject: offer\r\n\r\n${index}\r\n`);
    const deliver = async (number: number, folder: string, spam?: string) => {
      const trace = encodeTrace({ received: 'from mx.far.test', names: new Map(), spam });
      await jo.store.deliver(
        newDelivery(number, [JO], { bytes, structure: encodeStructure(parseMessage(bytes)), trace }),
      );
      const { id, uidNext } = folderOf(jo, folder);
      return await reasonOf(emailIdOf(jo.store, jo.store.message(id, uidNext - 1)?.bodyId ?? 0));
    };
    assert.equal(await deliver(10 + index, 'INBOX'), null);
    assert.deepEqual(await deliver(20 + index, 'Junk', 'Yes, score=7.0 required=6.0 tests=BAYES_SPAM:5.1'), {
      causes: ['filter'],
      virus: null,
      score: 7,
      required: 6,
      isForced: false,
      signs: [{ sign: 'learned', tests: ['BAYES_SPAM'] }],
    });
    const uploaded = await getEmail(jo, await appendEmail(jo, bytes), { properties });
    assert.equal(uploaded.holdfastJunkReason, null);
    const { parsed } = await jo.call('Email/parse', { blobIds: [uploaded.blobId], properties });
    assert.equal(parsed?.[uploaded.blobId].holdfastJunkReason ?? null, null);
  }
});
