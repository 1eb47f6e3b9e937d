/** Remove-ExchangeAdministrator: he is logged out at every host within seconds. */
import { z } from 'zod';
import { removeAdministrator } from '../../../cluster/register/administrators.ts';
import { declareCommand } from '../../command.ts';
import { force } from '../../schemas.ts';
import { administratorIdentity, changeAdministrators, findAdministrator, refuseLast } from '../administrators.ts';

export const removeExchangeAdministrator = declareCommand({
  name: 'Remove-ExchangeAdministrator',
  synopsis: 'Removes an administrator.',
  description:
    'He can log in no more, and his sessions end within seconds. The last one with the role ServerAdmin is removed only with -Force.',
  parameters: () => z.strictObject({ Identity: administratorIdentity, Force: force }),
  permission: 'Server Administrator',
  change: { asks: true, describe: ({ Identity: identity }) => `Remove the administrator ${identity}` },
  examples: [{ line: 'Remove-ExchangeAdministrator anna', what: 'Removes Anna.' }],
  handler: async (context, { Identity: wanted, Force: isForced }) => {
    await changeAdministrators(context, (document) => {
      const { identity } = findAdministrator(document, wanted);
      refuseLast(document, identity, isForced);
      return removeAdministrator(document, identity);
    });
  },
});
