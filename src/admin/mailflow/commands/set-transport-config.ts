/** Set-TransportConfig: what holds for all hubs. */
import { z } from 'zod';
import { neededLevel } from '../../../base/format-levels.ts';
import { Problem } from '../../../base/problem.ts';
import { setTransport } from '../../../cluster/register/configuration-changes.ts';
import { mustWriteLevel } from '../../../cluster/register/format-level.ts';
import type { Settings, ValuesOf } from '../../../settings/setting.ts';
import {
  hubSettings,
  LARGEST_MESSAGE_BYTES,
  noSendingLimits,
  sendingLimitSettings,
  smtpConnectionSettings,
} from '../../../settings/transport-settings.ts';
import { declareCommand } from '../../command.ts';
import { printSize } from '../../quantities.ts';
import { allowedSettings, givenSettings, settingParameters } from '../../setting-parameters.ts';
import { untilSettingsHold } from '../../until-obeyed.ts';
import { setSendingTimes, timeParameters } from '../sending-times.ts';
import { sealedSpamPassword, spamPassword } from '../spam-filter.ts';

/** The seeds' advice, so that one large message does not push everything else out. */
const ADVISED_BYTES = 1.5 * LARGEST_MESSAGE_BYTES;

export const setTransportConfig = declareCommand({
  name: 'Set-TransportConfig',
  synopsis: 'Sets what holds for all hubs.',
  description:
    'Sets whether the hubs look who mail from outside is really from, how many servers and mail programs may be connected to each of them, and the bounds of the transport dumpster, which matters in mode async: delivered mail that every hub keeps for a while, and delivers once more when a takeover may have lost it. They hold when the command returns; a hub that is away learns them when it is back. With 0 nothing is kept.',
  parameters: () =>
    z.strictObject({
      ...settingParameters(hubSettings),
      SpamFilterPassword: spamPassword,
      ...timeParameters,
      ...settingParameters(smtpConnectionSettings),
      ...settingParameters(sendingLimitSettings),
    }),
  permission: 'Server Administrator',
  change: { asks: false, describe: () => 'Change the settings of all hubs' },
  examples: [
    {
      line: 'Set-TransportConfig -MaxDumpsterSizePerStorageGroup 75MB -MaxDumpsterTime 7.00:00:00',
      what: 'Has room for one and a half of the largest messages.',
    },
    { line: 'Set-TransportConfig -CheckSenders:false', what: 'Another server in front does that already.' },
    {
      line: 'Set-TransportConfig -SpamFilter http://127.0.0.1:11333',
      what: 'Asks the rspamd that runs on each host with the role hub.',
    },
    {
      line: 'Set-TransportConfig -SpamFilterController http://filter.example.org:11334 -SpamFilterPassword',
      what: 'Lets the folder Junk teach rspamd, and asks for the password of its controller.',
    },
  ],
  handler: async (context, parameters) => {
    const cannot = 'Cannot change the settings of the hubs';
    if (Object.values(parameters).every((each) => each === undefined))
      throw new Problem(
        'NothingToSet',
        `${cannot}: nothing was given. Get-Help Set-TransportConfig lists what there is.`,
      );
    const before = await context.register();
    const given = <S extends Settings>(settings: S) =>
      allowedSettings(before, settings, givenSettings(settings, parameters), cannot) as Partial<ValuesOf<S>>;
    const [hub, connections, limits] = [given(hubSettings), given(smtpConnectionSettings), given(sendingLimitSettings)];
    const {
      DelayNotificationTimeout: delay,
      MessageExpirationTimeout: expiration,
      SpamFilterPassword: secret,
    } = parameters;
    const sealed = await sealedSpamPassword(context, { controller: hub.spamController, secret }, cannot);
    mustWriteLevel(before, neededLevel.frontEndSettings, cannot);
    if (delay !== undefined || expiration !== undefined) await setSendingTimes(context, { delay, expiration });
    const { maxDumpsterBytes = ADVISED_BYTES } = hub;
    if (maxDumpsterBytes < ADVISED_BYTES) {
      context.reportProgress(
        `Warning: ${printSize(maxDumpsterBytes)} is less than 1.5 times the largest message: one of ${printSize(LARGEST_MESSAGE_BYTES)} pushes the others out. ${printSize(ADVISED_BYTES)} is enough`,
      );
    }
    await context.changeRegister((document) => {
      const { transport = {} } = document;
      return setTransport(document, {
        ...hub,
        ...sealed,
        ...(hasAny(connections) && { connections: { ...transport.connections, ...connections } }),
        ...(hasAny(limits) && { sendingLimits: { ...noSendingLimits, ...transport.sendingLimits, ...limits } }),
      });
    });
    await untilSettingsHold(context);
  },
});

function hasAny(change: object): boolean {
  return Object.keys(change).length > 0;
}
