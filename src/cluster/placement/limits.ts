/** The constants of automatic placement. */
import { GIB } from '../../base/units.ts';
import { provisioningSettings } from '../../settings/provisioning-settings.ts';

export const placementLimits = {
  /** The targets of a storage group without its own. */
  targetMailboxes: provisioningSettings.targetMailboxes.byDefault,
  targetBytes: provisioningSettings.targetBytes.byDefault,
  /** When all are full, a domain stays together until its storage group is fuller than the emptiest by this factor. */
  overfullFactor: 1.25,
  /** Nothing new goes onto a disk with less room, or with less than this share of what it is for. */
  reserveBytes: GIB,
  reserveShare: 0.1,
  /** What an empty storage group weighs beside a full one's 1: its process, its log and its syncs. */
  emptyWeight: 0.25,
  /** How much the other storage groups that its node serves count against a storage group. */
  neighbourWeight: 0.25,
  /** How much the storage groups that two nodes share already count against their sharing one more. */
  partnerWeight: 2,
};

/** For Optimize-Cluster: differences between two storage groups, as a share of what the average one holds. */
export const spreadLimits = {
  /** Beyond this, mailboxes begin to move. */
  unevenShare: 0.3,
  /** They stop within this. */
  evenShare: 0.1,
  /** Targets count up to so many times more or less than the defaults: one may be 0, or unlimited. */
  capacityFactor: 10,
};
