/** Set-TransportConfig: changes the settings of all hubs. */

import { z } from 'zod';
import { setTransport } from '../../../cluster/register/configuration/configuration-changes.ts';
import type { Settings, ValuesOf } from '../../../settings/setting.ts';
import {
  hubSettings,
  LARGEST_MESSAGE_BYTES,
  noSendingLimits,
  sendingLimitSettings,
  smtpConnectionSettings,
} from '../../../settings/transport-settings.ts';
import { declareCommand } from '../../command.ts';
import { adminLimits } from '../../limits.ts';
import { printSize } from '../../parameters/quantities.ts';
import { password } from '../../parameters/schemas.ts';
import {
  allowedSettings,
  givenSettings,
  nothingGiven,
  settingParameters,
} from '../../parameters/setting-parameters.ts';
import { untilSettingsApplied } from '../../until-applied.ts';
import { setSendingTimes, timeParameters } from '../sending-times.ts';
import { sealedSpamPassword } from '../spam-filter.ts';

/** The advised minimum, so that one large message does not push everything else out. */
const ADVISED_BYTES = 1.5 * LARGEST_MESSAGE_BYTES;

const spamPassword = password
  .refine(
    (text) => Buffer.byteLength(text) <= adminLimits.sealedPasswordBytes && !/\p{Cc}/u.test(text),
    `one line of at most ${adminLimits.sealedPasswordBytes} bytes`,
  )
  .describe('The password of -SpamFilterController. It is never shown.')
  .optional();

export const setTransportConfig = declareCommand({
  name: 'Set-TransportConfig',
  synopsis: 'Sets the hub settings: spam filter, sender authentication and limits.',
  description:
    'Sets whether the hubs authenticate the senders of incoming mail, how many servers and mail clients may connect to each hub, and the limits of the transport dumpster: delivered mail that every hub keeps for a while in async mode, and redelivers after a lossy failover. With 0, nothing is kept. Changes are in effect when the command returns; a hub that is down applies them when it returns.',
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
      what: 'Allows 1.5 times the maximum message size.',
    },
    { line: 'Set-TransportConfig -CheckSenders:false', what: 'For when an upstream server already does that.' },
    {
      line: 'Set-TransportConfig -SpamFilter http://127.0.0.1:11333 -SpamFilterController http://127.0.0.1:11334',
      what: 'Uses and trains the rspamd that runs on each hub.',
    },
    {
      line: 'Set-TransportConfig -SpamFilterController http://filter.example.org:11334 -SpamFilterPassword',
      what: "Trains rspamd from the Junk folder, and prompts for its controller's password.",
    },
  ],
  handler: async (context, parameters) => {
    const cannot = 'Cannot change the settings of the hubs';
    if (Object.values(parameters).every((each) => each === undefined))
      throw nothingGiven(cannot, 'See Get-Help Set-TransportConfig');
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
    if (delay !== undefined || expiration !== undefined) await setSendingTimes(context, { delay, expiration });
    const { maxDumpsterBytes = ADVISED_BYTES } = hub;
    if (maxDumpsterBytes < ADVISED_BYTES) {
      context.reportProgress(
        `Warning: ${printSize(maxDumpsterBytes)} is less than 1.5 times the largest message: one of ${printSize(LARGEST_MESSAGE_BYTES)} pushes the others out. ${printSize(ADVISED_BYTES)} is enough`,
      );
    }
    const { honorsDmarc, checksSenders } = { ...before.transport, ...hub };
    if (honorsDmarc === true && checksSenders === false)
      context.reportProgress('Warning: -HonorDmarcPolicy has no effect until -CheckSenders is turned on');
    await context.changeRegister((document) => {
      const { transport = {} } = document;
      return setTransport(document, {
        ...hub,
        ...sealed,
        ...(hasAny(connections) && { connections: { ...transport.connections, ...connections } }),
        ...(hasAny(limits) && { sendingLimits: { ...noSendingLimits, ...transport.sendingLimits, ...limits } }),
      });
    });
    await untilSettingsApplied(context);
  },
});

function hasAny(change: object): boolean {
  return Object.keys(change).length > 0;
}
