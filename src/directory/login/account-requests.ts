/** Requests for the state of the accounts that have sessions on a front end. */
import { isProblem } from '../../base/problem.ts';
import { call, type RequestOf, type ResponseOf } from '../../base/wire/method.ts';
import type { CopyFinder } from '../../copy-api/client/copy-finder.ts';
import { mailMethods } from '../../copy-api/mailflow/mail-methods.ts';

export type AccountsRequest = RequestOf<typeof mailMethods.accounts>;
export type AccountsResponse = ResponseOf<typeof mailMethods.accounts>;
export type ChangedAccounts = ResponseOf<typeof mailMethods.changedAccounts>;

/** Undefined if no copy is active. Throws the request's Problems. */
export async function askAboutAccounts(
  finder: CopyFinder,
  request: AccountsRequest,
): Promise<AccountsResponse | undefined> {
  const copy = finder.active();
  return copy && (await call(copy.rpc, mailMethods.accounts, request));
}

/** Undefined if no copy is active, or if it is of the last release. Throws the request's other Problems. */
export async function askForChangedAccounts(
  finder: CopyFinder,
  sinceVersion: number,
): Promise<ChangedAccounts | undefined> {
  const copy = finder.active();
  try {
    return copy && (await call(copy.rpc, mailMethods.changedAccounts, { sinceVersion }));
  } catch (error) {
    if (isProblem(error, 'UnknownMethod')) return undefined;
    throw error;
  }
}
