/** The commands of the mail policy. */
export { getReceiveConnector } from './commands/get-receive-connector.ts';
export { getSenderFilterConfig } from './commands/get-sender-filter-config.ts';
export { getSenderFilterEntry } from './commands/get-sender-filter-entry.ts';
export { newReceiveConnector } from './commands/new-receive-connector.ts';
export { removeReceiveConnector } from './commands/remove-receive-connector.ts';
export { setReceiveConnector } from './commands/set-receive-connector.ts';
export { setSenderFilterConfig } from './commands/set-sender-filter-config.ts';
