/** Set-ImapSettings: changes the IMAP settings of all access hosts. */
import { z } from 'zod';
import { setImap } from '../../../cluster/register/configuration/configuration-changes.ts';
import { imapSettings } from '../../../settings/imap-settings.ts';
import type { ValuesOf } from '../../../settings/setting.ts';
import { declareCommand } from '../../command.ts';
import {
  allowedSettings,
  givenSettings,
  nothingGiven,
  settingParameters,
} from '../../parameters/setting-parameters.ts';
import { untilSettingsApplied } from '../../until-applied.ts';

export const setImapSettings = declareCommand({
  name: 'Set-ImapSettings',
  synopsis: 'Sets the IMAP connection limits and login methods.',
  description:
    'Sets how many concurrent IMAP connections each access host accepts, in total and per address. Further connections are refused. The change is in effect when the command returns; open connections are kept. After a failover all users may connect to one host, so size the total for all of them, not for a third.',
  parameters: () => z.strictObject(settingParameters(imapSettings)),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change the settings of all hosts with the role access' },
  examples: [
    {
      line: 'Set-ImapSettings -TrustedAddresses 192.0.2.7,10.0.0.0/8',
      what: 'Exempts a webmail server and an office from the per-address limit.',
    },
    { line: 'Set-ImapSettings -MaxConnectionFromSingleIP 50', what: 'Limits every other address to 50.' },
    { line: 'Set-ImapSettings -ScramLogin:true', what: 'Offers logins in which no password is sent.' },
  ],
  handler: async (context, parameters) => {
    const cannot = 'Cannot change the IMAP settings';
    const settings = givenSettings(imapSettings, parameters);
    if (Object.keys(settings).length === 0) throw nothingGiven(cannot, 'See Get-Help Set-ImapSettings');
    const before = await context.register();
    const allowed = allowedSettings(before, imapSettings, settings, cannot) as Partial<ValuesOf<typeof imapSettings>>;
    await context.changeRegister((document) => setImap(document, allowed));
    await untilSettingsApplied(context);
  },
});
