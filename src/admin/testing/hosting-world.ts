/** The commands on two real stores, for the cluster's administrator and for one who is bound to own.test. */
import { present } from '../../base/assert.ts';
import { encodeBody } from '../../base/wire/method.ts';
import { davMethods } from '../../dav/protocol.ts';
import { handlersOver } from '../../mailbox/testing/handlers.ts';
import { makeWorld } from '../../store/testing/store-world.ts';
import type { Permission } from '../permissions.ts';
import { execute } from '../registry.ts';
import { FakeCluster, GROUP } from './fake-cluster.ts';

export function hostingWorld() {
  const cluster = new FakeCluster();
  cluster.acceptedDomains = ['example.test', 'own.test', 'rival.test'];
  cluster.described = { acceptedDomains: cluster.acceptedDomains };
  cluster.others = { Second: cluster.group };
  cluster.server = { ...cluster.server, storageGroups: [GROUP, 'Second'] };
  const worlds = [1, 2].map((seed) => makeWorld({ seed }));
  const [first, second] = worlds.map(({ store }) => store);
  const stores = { first: present(first, 'the first'), second: present(second, 'the second') };
  const handlers = { first: handlersOver(stores.first), second: handlersOver(stores.second) };
  cluster.hasStores = true;
  cluster.answerCopy = async (group, method, body) => {
    // The stores have no calendar service.
    if (method === davMethods.announceRemoval.name) return { meetings: 0 };
    if (method === davMethods.home.name)
      return { principal: { guid: '', address: '', displayName: '' }, collections: [] };
    const handler = present(handlers[group === GROUP ? 'first' : 'second'][method], `A handler of ${method}`);
    return JSON.parse(String(await handler(encodeBody(body), 'node1')) || '{}');
  };
  const as =
    (domains?: readonly string[], role: Permission = 'Server Administrator') =>
    async (command: string, parameters: Record<string, unknown> = {}) => {
      cluster.caller = { name: null, domains };
      return (await execute(cluster, { command, parameters }, role)).rows;
    };
  return {
    cluster,
    ...stores,
    records: () => worlds.map(({ journal }) => journal.records.length),
    as,
    hoster: as(),
    customer: as(['own.test']),
  };
}
