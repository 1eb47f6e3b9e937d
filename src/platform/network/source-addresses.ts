/**
 * The addresses from which this machine's connections to the internet leave. Routing decides that, and not
 * holdfast.yaml: a machine that listens on IPv4 alone may well send over IPv6. Connecting a UDP socket asks the routing
 * table and sends nothing.
 */
import { createSocket } from 'node:dgram';
import { isLinkLocal, isPrivateRange, parseIpAddress } from '../../base/wire/ip-address.ts';

/** Addresses reserved for documentation (RFC 5737, RFC 9637), which therefore take the default route. */
const ANYWHERE = { udp4: '203.0.113.1', udp6: '3fff::1' } as const;

/** IPv4 first. An IPv6 address that is not global reaches no mail server, and is left out. */
export async function sourceAddresses(): Promise<readonly string[]> {
  const [v4, v6] = await Promise.all([sourceOf('udp4'), sourceOf('udp6')]);
  const ip = parseIpAddress(v6 ?? '');
  return [v4, ip && !isPrivateRange(ip) && !isLinkLocal(ip) ? v6 : undefined].filter((each) => each !== undefined);
}

/** Undefined if there is no route. */
function sourceOf(type: keyof typeof ANYWHERE): Promise<string | undefined> {
  const socket = createSocket(type);
  return new Promise<string | undefined>((resolve) => {
    socket.once('error', () => resolve(undefined)).once('connect', () => resolve(socket.address().address));
    socket.connect(25, ANYWHERE[type]);
  }).finally(() => socket.close());
}
