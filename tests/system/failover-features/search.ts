/** Search-Mailbox waits for the failover, and does not report the storage group as failed. */
import assert from 'node:assert/strict';
import { submitMail } from '../../support/submit-mail.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

const USER = { address: 'searched@example.test', password: 'a password of hers' };

export const search: Feature = async ({ demo }) => {
  await demo.cmdlet('New-Mailbox', { Identity: USER.address, Password: USER.password });
  await submitMail(demo, [USER.address], 'unwanted', USER);
  let rows: unknown;
  return {
    duringFailover: async () => {
      rows = await waitFor('a surviving host runs the command', () =>
        demo.cmdlet('Search-Mailbox', { From: USER.address, DeleteContent: true }),
      );
    },
    afterFailover: async () => {
      assert.partialDeepStrictEqual(rows, [{ Identity: USER.address, Success: true, TotalItems: 1, TotalDeleted: 1 }]);
      assert.equal((await demo.cmdlet('Get-RecoverableItems', { Identity: USER.address })).length, 1);
    },
  };
};
