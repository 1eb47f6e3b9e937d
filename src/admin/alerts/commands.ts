/** The commands that configure and test alerts. */
export { getAlertSettings } from './commands/get-alert-settings.ts';
export { setAlertSettings } from './commands/set-alert-settings.ts';
export { testAlert } from './commands/test-alert.ts';
