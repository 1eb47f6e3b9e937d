/** The commands on administrators, certificates and tokens. */
export { addExchangeAdministrator } from './commands/add-exchange-administrator.ts';
export { getClusterToken } from './commands/get-cluster-token.ts';
export { getExchangeAdministrator } from './commands/get-exchange-administrator.ts';
export { getExchangeCertificate } from './commands/get-exchange-certificate.ts';
export { newClusterToken } from './commands/new-cluster-token.ts';
export { newExchangeCertificate } from './commands/new-exchange-certificate.ts';
export { removeClusterToken } from './commands/remove-cluster-token.ts';
export { removeExchangeAdministrator } from './commands/remove-exchange-administrator.ts';
export { searchAdminAuditLog } from './commands/search-admin-audit-log.ts';
export { setExchangeAdministrator } from './commands/set-exchange-administrator.ts';
export { setExchangeAdministratorPassword } from './commands/set-exchange-administrator-password.ts';
export { updateClusterCredentials } from './commands/update-cluster-credentials.ts';
