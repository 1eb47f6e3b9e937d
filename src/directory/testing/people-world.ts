/** Two real storage groups, and a hub's view of them with a user directory. */

import { present } from '../../base/assert.ts';
import { silentLogger } from '../../base/logger.ts';
import { ManualClock, settle } from '../../base/testing/manual-clock.ts';
import { MemoryNetwork } from '../../base/testing/memory-network.ts';
import { directoryLimits } from '../../copy-api/limits.ts';
import { Copies } from '../../mailbox/testing/copies.ts';
import type { LimitsByDomain } from '../../settings/domain-limits.ts';
import { MemoryJournal } from '../../store/testing/memory-journal.ts';
import { makeWorld } from '../../store/testing/store-world.ts';
import { RecipientDirectory } from '../recipients.ts';
import { bindMailboxes } from '../user-directory/bind-mailboxes.ts';
import { CachedUserDirectory } from '../user-directory/cached-user-directory.ts';
import { mailboxOfUser } from '../user-directory/mailbox-of-user.ts';
import { reviewAliases } from '../user-directory/review-aliases.ts';
import type { DirectoryUser, UserDirectory } from '../user-directory/user-directory.ts';

export async function peopleWorld(directory: UserDirectory, limits: LimitsByDomain = {}) {
  const clock = new ManualClock();
  const network = new MemoryNetwork();
  const groups = ['First', 'Second'].map((name, index) => {
    const copies = new Copies(clock, network, name);
    const world = makeWorld({ seed: index + 1, journal: new MemoryJournal({ epoch: index + 1 }) });
    copies.activate('node1', world.store);
    return { name, copies, world, finder: copies.finder() };
  });
  const people = new CachedUserDirectory(directory, clock);
  const parts = {
    people,
    acceptedDomains: ['example.test', ...Object.keys(limits)],
    domainLimits: () => limits,
    finders: groups.map(({ finder }) => finder),
  };
  const cache = { load: async () => undefined, save: async () => undefined };
  const recipients = new RecipientDirectory({ ...parts, cache, clock, logger: silentLogger });
  await settle();
  await recipients.start();
  /** Identifies a mailbox by storage group and id, which do not change with its address. */
  const which = (storageGroup: string, address: string): string => {
    const { world } = present(
      groups.find(({ name }) => name === storageGroup),
      'a storage group',
    );
    return `${storageGroup} ${present(world.store.mailboxByAddress(address), address).id}`;
  };
  return {
    first: present(groups[0], 'the first'),
    second: present(groups[1], 'the second'),
    clock,
    which,
    finders: parts.finders,
    review: () => reviewAliases(parts),
    look: () => bindMailboxes(parts),
    mailTo: async (address: string): Promise<string> => {
      await clock.advance(directoryLimits.ownerFreshMs + 1);
      const response = await recipients.locate(address);
      return response.outcome === 'known' ? which(response.storageGroup, response.address) : response.outcome;
    },
    loginOf: async (person: DirectoryUser): Promise<string> => {
      const found = await mailboxOfUser({ ...parts, purpose: 'login' }, person, person.addresses[0] ?? '');
      return typeof found === 'string' ? found : which(found.finder.storageGroup, found.address);
    },
  };
}
