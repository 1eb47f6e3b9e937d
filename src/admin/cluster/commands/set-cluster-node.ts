/** Set-ClusterNode: sets a node's site and rack, so that copies are placed apart. */

import { z } from 'zod';
import { sharedBy } from '../../../cluster/placement/measures.ts';
import {
  LOCATION_NAME,
  LOCATION_NAME_RULE,
  NO_LOCATION,
  setLocation,
} from '../../../cluster/placement/placement-changes.ts';
import { countedCopies } from '../../../cluster/placement/wanted-copies.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext } from '../../context.ts';
import { storageGroupsOf } from '../../objects.ts';
import { name } from '../../parameters/schemas.ts';
import { nothingGiven } from '../../parameters/setting-parameters.ts';
import { machinesNamed } from '../../storage/storage-group-list.ts';

const part = (description: string) => name(description).trim().regex(LOCATION_NAME, LOCATION_NAME_RULE).optional();

export const setClusterNode = declareCommand({
  name: 'Set-ClusterNode',
  synopsis: 'Sets the site and rack of a node.',
  description:
    'When the cluster chooses nodes for copies, it puts them in different sites, then in different racks. Existing copies are not moved; the command warns if all copies of a storage group are now in one rack. Omitted settings are unchanged. The node may be down.',
  parameters: () =>
    z.strictObject({
      Identity: name('The name of the node.'),
      Site: part('Its building or data centre; none clears it.'),
      Rack: part('Its rack, or whatever else fails together within the site; none clears it.'),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: ({ Identity: identity }) => `Set the location of ${identity}` },
  examples: [{ line: 'Set-ClusterNode mbx01-node2 -Site Berlin -Rack A2', what: 'Records where the node is.' }],
  handler: async (context, { Identity: identity, Site: site, Rack: rack }) => {
    const [host = ''] = machinesNamed(context, [identity]);
    if (site === undefined && rack === undefined)
      throw nothingGiven(`Cannot set the location of ${host}`, 'Give -Site or -Rack');
    const given = (text: string | undefined) => (text?.toLowerCase() === NO_LOCATION ? null : text);
    await context.changeRegister((document) => setLocation(document, host, { site: given(site), rack: given(rack) }));
    await warnOfOneRack(context, host);
  },
});

async function warnOfOneRack(context: AdminContext, host: string): Promise<void> {
  const document = await context.register();
  const exposed = storageGroupsOf(document).filter(({ record }) => {
    const copies = countedCopies(record);
    return copies.length > 1 && copies.includes(host) && copies.every((copy) => sharedBy(document, host, copy).rack);
  });
  if (exposed.length === 0) return;
  const groups = exposed.map(({ identity }) => identity).join(', ');
  context.reportProgress(
    `Warning: all copies of ${groups} are in this rack. Set-StorageGroup -Copies adds one elsewhere`,
  );
}
