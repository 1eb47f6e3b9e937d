/** The commands on accepted domains. */
export { addAcceptedDomain } from './commands/add-accepted-domain.ts';
export { getAcceptedDomain } from './commands/get-accepted-domain.ts';
export { removeAcceptedDomain } from './commands/remove-accepted-domain.ts';
export { setAcceptedDomain } from './commands/set-accepted-domain.ts';
