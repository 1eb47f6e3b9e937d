/** The commands on administrators, certificates and tokens. */
import type { Command } from '../command.ts';
import { addExchangeAdministrator } from './commands/add-exchange-administrator.ts';
import { getClusterToken } from './commands/get-cluster-token.ts';
import { getExchangeAdministrator } from './commands/get-exchange-administrator.ts';
import { getExchangeCertificate } from './commands/get-exchange-certificate.ts';
import { newClusterToken } from './commands/new-cluster-token.ts';
import { removeClusterToken } from './commands/remove-cluster-token.ts';
import { removeExchangeAdministrator } from './commands/remove-exchange-administrator.ts';
import { setExchangeAdministrator } from './commands/set-exchange-administrator.ts';
import { setExchangeAdministratorPassword } from './commands/set-exchange-administrator-password.ts';

export const securityCommands: readonly Command[] = [
  addExchangeAdministrator,
  getClusterToken,
  getExchangeAdministrator,
  getExchangeCertificate,
  newClusterToken,
  removeClusterToken,
  removeExchangeAdministrator,
  setExchangeAdministrator,
  setExchangeAdministratorPassword,
];
