/** The commands on accepted domains. */
import type { Command } from '../command.ts';
import { addAcceptedDomain } from './commands/add-accepted-domain.ts';
import { getAcceptedDomain } from './commands/get-accepted-domain.ts';
import { removeAcceptedDomain } from './commands/remove-accepted-domain.ts';
import { setAcceptedDomain } from './commands/set-accepted-domain.ts';

export const domainCommands: readonly Command[] = [
  addAcceptedDomain,
  getAcceptedDomain,
  removeAcceptedDomain,
  setAcceptedDomain,
];
