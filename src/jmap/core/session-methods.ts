/**
 * The methods that need no account (RFC 8620 4 and 7.2). Push subscriptions are refused, because they would make the
 * cluster send requests to any URL that a user names.
 */
import { notFound, SetError } from './errors.ts';
import { checkObjectCount, getArguments } from './get.ts';
import { objectOrNull } from './json.ts';
import { CORE, defineJmapMethod, type JmapMethod } from './method.ts';
import { setArguments } from './set.ts';

const refuseAll = (ids: readonly string[], error: SetError) =>
  objectOrNull(new Map(ids.map((id) => [id, error.toJSON()])));

export const sessionMethods: readonly JmapMethod[] = [
  { name: 'Core/echo', capability: CORE, run: (args) => args },
  defineJmapMethod('PushSubscription/get', {
    capability: CORE,
    arguments: getArguments,
    run: ({ ids }) => {
      checkObjectCount(ids?.length ?? 0, 'maxObjectsInGet');
      return { list: [], notFound: [...new Set(ids)] };
    },
  }),
  defineJmapMethod('PushSubscription/set', {
    capability: CORE,
    arguments: setArguments,
    run: (args) => {
      const [create, update, destroy] = [
        Object.keys(args.create ?? {}),
        Object.keys(args.update ?? {}),
        args.destroy ?? [],
      ];
      checkObjectCount(create.length + update.length + destroy.length, 'maxObjectsInSet');
      const forbidden = new SetError(
        'forbidden',
        'Cannot subscribe: this server does not push to URLs. Use eventSourceUrl.',
      );
      return {
        created: null,
        updated: null,
        destroyed: null,
        notCreated: refuseAll(create, forbidden),
        notUpdated: refuseAll(update, notFound()),
        notDestroyed: refuseAll(destroy, notFound()),
      };
    },
  }),
];
