/** The commands on queues, connectors, DKIM keys and the settings of hubs and IMAP. */
import type { Command } from '../command.ts';
import { exportMessage } from './commands/export-message.ts';
import { getDkimKey } from './commands/get-dkim-key.ts';
import { getImapSettings } from './commands/get-imap-settings.ts';
import { getMessage } from './commands/get-message.ts';
import { getQueue } from './commands/get-queue.ts';
import { getSendConnector } from './commands/get-send-connector.ts';
import { getTransportConfig } from './commands/get-transport-config.ts';
import { newDkimKey } from './commands/new-dkim-key.ts';
import { newSendConnector } from './commands/new-send-connector.ts';
import { removeDkimKey } from './commands/remove-dkim-key.ts';
import { removeMessage } from './commands/remove-message.ts';
import { removeSendConnector } from './commands/remove-send-connector.ts';
import { resumeQueue } from './commands/resume-queue.ts';
import { retryQueue } from './commands/retry-queue.ts';
import { setDkimKey } from './commands/set-dkim-key.ts';
import { setImapSettings } from './commands/set-imap-settings.ts';
import { setSendConnector } from './commands/set-send-connector.ts';
import { setTransportConfig } from './commands/set-transport-config.ts';
import { suspendQueue } from './commands/suspend-queue.ts';

export const mailflowCommands: readonly Command[] = [
  exportMessage,
  getDkimKey,
  getImapSettings,
  getMessage,
  getQueue,
  getSendConnector,
  getTransportConfig,
  newDkimKey,
  newSendConnector,
  removeDkimKey,
  removeMessage,
  removeSendConnector,
  resumeQueue,
  retryQueue,
  setDkimKey,
  setImapSettings,
  setSendConnector,
  setTransportConfig,
  suspendQueue,
];
