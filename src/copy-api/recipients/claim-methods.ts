/** The requests by which an address is reserved in all storage groups (store/recipients/address-claims.ts). */
import * as v from 'valibot';
import { defineMethod } from '../../base/wire/method.ts';
import { list, mailAddress, text } from '../../base/wire/schemas.ts';
import { byCommands } from '../copy-protocol.ts';
import { directoryLimits as limits } from '../limits.ts';

const claim = v.strictObject({
  addresses: list(mailAddress, limits.claimsAtOnce * limits.maxAddressesOfMailbox),
  storageGroup: text(limits.maxStorageGroupCharacters),
});

export const claimMethods = {
  claim: defineMethod('claim-addresses', {
    ...byCommands,
    request: claim,
    response: v.array(
      v.object({
        address: v.string(),
        state: v.picklist(['taken', 'claimed', 'arriving', 'left']),
        storageGroup: v.optional(v.string()),
        guid: v.optional(v.string()),
      }),
    ),
  }),
  release: defineMethod('release-addresses', { ...byCommands, request: claim }),
  stopExpecting: defineMethod('stop-expecting-address', {
    ...byCommands,
    request: v.strictObject({ address: mailAddress }),
  }),
};
