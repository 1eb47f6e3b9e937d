/** Set-Archive: changes access to the store and its retention. The location and key cannot be changed. */
import { z } from 'zod';
import { requireArchive } from '../../../cluster/register/archive-record.ts';
import { declareCommand } from '../../command.ts';
import { changeSettings, givenSettings, settingParameters } from '../archive-settings.ts';

export const setArchive = declareCommand({
  name: 'Set-Archive',
  synopsis: "Changes the archive's credentials, endpoint, retention or drill interval.",
  description:
    'Every node tests access to the store with the new settings first, and nothing is changed if one fails; without parameters, only this test is run. -Keep and -DrillInterval alone can be changed while the store is unreachable. An empty -Endpoint or -Region removes it. For another location or key, use Disable-Archive and Enable-Archive.',
  parameters: () => z.strictObject(settingParameters()),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change the settings of the archive' },
  examples: [
    { line: 'Set-Archive -Keep 90d', what: 'Keeps 90 days from now on.' },
    { line: 'Set-Archive -DrillInterval 30d', what: 'Runs the drill every 30 days.' },
    {
      line: 'Set-Archive -AccessKeyId AKIAEXAMPLE -SecretAccessKey',
      what: 'Changes to another access key, and prompts for its secret.',
    },
  ],
  handler: async (context, parameters) => {
    const archive = requireArchive(await context.register(), 'change the archive');
    await changeSettings(context, archive, givenSettings(context, parameters));
  },
});
