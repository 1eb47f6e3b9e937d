/** Identity/get, /changes and /set (RFC 8621 6). */
import * as v from 'valibot';
import { text } from '../../base/wire/schemas.ts';
import { parseAddress } from '../../mail/address.ts';
import { hasControl } from '../../mail/mailbox-name.ts';
import type { ObjectChange, ObjectList } from '../../store/submissions/object-list.ts';
import type { Identity } from '../../store/submissions/submissions.ts';
import { SetError } from '../core/errors.ts';
import { getArguments, standardGet } from '../core/get.ts';
import type { JsonObject } from '../core/json.ts';
import { defineJmapMethod, SUBMISSION } from '../core/method.ts';
import { differingFrom, parsePatch, parseProperties } from '../core/properties.ts';
import { accountIdOf } from '../core/protocol.ts';
import { changesArguments } from '../core/query.ts';
import { setArguments, standardSet } from '../core/set.ts';
import { covers, currentIdentities } from './current-identities.ts';
import { identityLimits as limits } from './limits.ts';
import { changesOf, existing, newObjectId } from './stored-objects.ts';

const name = v.pipe(
  text(limits.nameCharacters),
  v.check((value) => !hasControl(value)),
);
const email = v.pipe(
  v.string(),
  v.check((value) => parseAddress(value) !== undefined),
);
const addresses = v.nullish(
  v.pipe(v.array(v.object({ name: v.nullish(name, null), email })), v.maxLength(limits.addresses)),
  null,
);
const signature = v.nullish(text(limits.signatureCharacters), '');
const settable = {
  name: v.nullish(name, ''),
  replyTo: addresses,
  bcc: addresses,
  textSignature: signature,
  htmlSignature: signature,
};

export const identityGet = defineJmapMethod('Identity/get', {
  capability: SUBMISSION,
  arguments: getArguments,
  async run(args, context) {
    const list = await currentIdentities(context);
    // Clients take the first identity as the default.
    const keyOf = ({ ownerGuid, origin, email }: Identity): string =>
      [ownerGuid !== context.mailbox.guid, ownerGuid !== context.user.guid, origin !== 'primary', email].join();
    const sorted = list.visible().sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
    const represented = new Set(sorted.flatMap(({ ownerGuid, isOnBehalf }) => (isOnBehalf ? ownerGuid : [])));
    const delegationOf = ({ ownerGuid: guid }: Identity) =>
      guid === context.user.guid ? null : { accountId: accountIdOf({ guid }), isOnBehalf: represented.has(guid) };
    const all = new Map(sorted.map((each) => [each.id, { ...propertiesOf(each), delegation: delegationOf(each) }]));
    return await standardGet(args, context, {
      state: list.state(),
      properties: ['email', ...Object.keys(settable), 'mayDelete'],
      isProperty: (property) => property === 'delegation',
      foreignProperties: ['sortOrder'],
      allIds: () => all.keys(),
      read: (id) => all.get(id),
    });
  },
});

export const identityChanges = defineJmapMethod('Identity/changes', {
  capability: SUBMISSION,
  arguments: changesArguments,
  run: async (args, context) => changesOf(await currentIdentities(context), args),
});

export const identitySet = defineJmapMethod('Identity/set', {
  capability: SUBMISSION,
  writes: true,
  arguments: setArguments,
  async run(args, context) {
    const list = await currentIdentities(context);
    return await standardSet(args, context, {
      state: () => list.state(),
      create: (record, creationId) => create(list, newObjectId('I', context, creationId), record),
      async update(id, patch) {
        await list.change(() => {
          const identity = existing(list, id);
          const settings = { ...identity.settings, ...parsePatch(settable, propertiesOf(identity), patch) };
          return withRoom(list, { ...identity, settings });
        });
        return null;
      },
      destroy: (id) =>
        list.change(() => {
          if (existing(list, id).origin === 'custom') return [id];
          throw new SetError('forbidden', 'Cannot delete the identity: an administrator manages its address.');
        }),
    });
  },
});

function propertiesOf({ id, email, ownerName, origin, settings }: Identity) {
  const defaults = { name: ownerName, replyTo: null, bcc: null, textSignature: '', htmlSignature: '' };
  return { id, email, ...defaults, ...settings, mayDelete: origin === 'custom' };
}

async function create(list: ObjectList<Identity>, id: string, record: JsonObject) {
  const { email: wanted, ...settings } = parseProperties({ ...settable, email }, record);
  const owned = list.visible().find((each) => each.origin !== 'custom' && covers(each.email, wanted));
  if (owned === undefined)
    throw new SetError(
      'forbiddenFrom',
      'Cannot create the identity: you may not send from this address. Ask an administrator.',
    );
  const { ownerGuid, ownerName } = owned;
  const identity: Identity = { ownerGuid, ownerName, id, email: wanted, origin: 'custom', settings, isHidden: false };
  await list.change(() => withRoom(list, identity));
  return { ...differingFrom(record, propertiesOf(identity)), id };
}

/** Removes the hidden identities if space is short, because the user cannot delete them. SetError('overQuota') */
function withRoom(list: ObjectList<Identity>, identity: Identity): ObjectChange<Identity>[] {
  const fit = (all: readonly Identity[]): boolean =>
    all.filter(({ origin }) => origin === 'custom').length <= limits.custom &&
    JSON.stringify(all).length <= limits.totalCharacters;
  const all = [identity, ...list.all().filter(({ id }) => id !== identity.id)];
  if (fit(all)) return [identity];
  if (fit(all.filter(({ isHidden }) => !isHidden)))
    return [identity, ...all.flatMap(({ id, isHidden }) => (isHidden ? id : []))];
  throw new SetError('overQuota', 'Cannot save the identity: there is no room. Delete one, or shorten a signature.');
}
