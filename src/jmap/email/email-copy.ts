/** Email/copy (RFC 8621 4.7). It runs in the target account, and the source may be in another storage group. */
import * as v from 'valibot';
import { piecesOf } from '../../base/pieces.ts';
import { invalidArguments, MethodError, SetError } from '../core/errors.ts';
import { checkObjectCount } from '../core/get.ts';
import { id, type JsonObject, jsonObject } from '../core/json.ts';
import { defineJmapMethod, MAIL, resolveId } from '../core/method.ts';
import { createEach } from '../core/set.ts';
import { EmailWriter } from './email-writer.ts';
import { sourceIdOf } from './metadata.ts';

const state = v.nullish(v.string(), null);
const original = v.object({ id, blobId: id, size: v.number(), keywords: jsonObject, receivedAt: v.string() });
const originals = v.object({ state: v.string(), list: v.array(original) });
const withId = v.object({ id });

export const emailCopy = defineJmapMethod('Email/copy', {
  capability: MAIL,
  writes: true,
  arguments: {
    fromAccountId: id,
    ifFromInState: state,
    ifInState: state,
    create: jsonObject,
    onSuccessDestroyOriginal: v.nullish(v.boolean(), false),
    destroyFromIfInState: state,
  },
  run: async ({ fromAccountId, ...args }, context) => {
    if (fromAccountId === context.accountId)
      throw invalidArguments('Cannot copy within one account. Change mailboxIds with Email/set.');
    const records = Object.entries(args.create);
    checkObjectCount(records.length, 'maxObjectsInSet');
    const idsOf = (given: unknown[]) =>
      given.flatMap((each) => (v.is(withId, each) ? resolveId(context, each.id) : []));
    const request = { ids: idsOf(Object.values(args.create)), properties: Object.keys(original.entries) };
    const source = v.parse(originals, await context.callIn(fromAccountId, 'Email/get', request));
    const { ifFromInState } = args;
    if (ifFromInState !== null && ifFromInState !== (await context.remember('source state', () => source.state)))
      throw new MethodError('stateMismatch', 'Cannot copy: the source account has changed. Fetch its changes first.');
    const writer = await EmailWriter.open(context, args.ifInState);
    const creation = await createEach(context, records, (record: JsonObject, creationId) => {
      const emailId = resolveId(context, sourceIdOf(record, 'id'));
      const email = source.list.find((each) => each.id === emailId) ?? refuseMissing();
      const metadata = writer.metadata.ofNewEmail({ ...email, ...record });
      return writer.withMemory(email.size, async () => {
        const bytes = (await context.readBlobIn(fromAccountId, email.blobId)) ?? refuseMissing();
        return await writer.add(creationId, piecesOf(bytes), metadata);
      });
    });
    if (args.onSuccessDestroyOriginal) {
      const destroy = idsOf(Object.keys(creation.created ?? {}).map((creationId) => args.create[creationId]));
      context.callAfter('Email/set', { accountId: fromAccountId, ifInState: args.destroyFromIfInState, destroy });
    }
    return { fromAccountId, ...(await writer.states()), ...creation };
  },
});

function refuseMissing(): never {
  throw new SetError('notFound', 'Cannot copy the email: it does not exist in the source account.');
}
