/** Recognises the addresses of this machine and of private networks. */
import { isLinkLocal, isPrivateRange, parsePeerAddress } from '../../base/wire/ip-address.ts';

/** Text that is not an IP address counts as near too. */
export function isNear(address: string): boolean {
  const ip = parsePeerAddress(address);
  return ip === undefined || isPrivateRange(ip) || isLinkLocal(ip);
}
