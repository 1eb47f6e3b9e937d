/** Requests for the state of the accounts that have sessions on a front end. */
import { call, type RequestOf, type ResponseOf } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';

export type AccountsRequest = RequestOf<typeof mailMethods.accounts>;
export type AccountsResponse = ResponseOf<typeof mailMethods.accounts>;

/** Undefined if no copy is active. Throws the request's Problems. */
export async function askAboutAccounts(
  finder: CopyFinder,
  request: AccountsRequest,
): Promise<AccountsResponse | undefined> {
  const copy = finder.active();
  return copy && (await call(copy.rpc, mailMethods.accounts, request));
}
