/** Decides whether the user of a submission session may use a sender address now. */
import type { SendAsResponse } from '../../directory/send-as.ts';
import { canonicalAddress } from '../../mail/address.ts';
import { type Reply, replies } from '../replies.ts';
import type { LoginOutcome } from './login-port.ts';
import type { Login } from './session-facts.ts';
import type { ReceptionPorts } from './smtp-listener.ts';

type Ports = Pick<ReceptionPorts, 'login' | 'maySendAs'>;

export async function maySendAs(ports: Ports, login: Login, sender: string): Promise<SendAsResponse> {
  const own = [login.address, ...login.others].map(canonicalAddress);
  return own.includes(canonicalAddress(sender)) ? 'allowed' : await ports.maySendAs(sender, login);
}

/** Also updates the addresses in `login`: one of them may belong to another user by now. */
export async function refusalOfSender(
  ports: Ports,
  { login, outcome }: { readonly login: Login | undefined; readonly outcome: LoginOutcome | undefined },
  sender: string,
): Promise<Reply | undefined> {
  if (login === undefined || outcome === undefined) return undefined;
  const now = (await ports.login.addresses?.(outcome)) ?? login;
  if (typeof now === 'string') return now === 'gone' ? replies.accountChanged : replies.sendAs.undecided;
  Object.assign(login, { address: now.address, others: now.others ?? [] });
  // Read receipts and other reports come from nobody, so that nothing answers them (RFC 8098 3, RFC 5321 4.5.5).
  const response = sender === '' ? 'allowed' : await maySendAs(ports, login, sender);
  return response === 'allowed' ? undefined : replies.sendAs[response];
}
