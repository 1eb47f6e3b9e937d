/** A DNS server for tests, on a loopback port. It serves only text, address, pointer and MX records. */
import { createSocket, type Socket } from 'node:dgram';
import type { MxRecord } from 'node:dns';
import packet, { type Answer } from 'dns-packet';

const NO_SUCH_NAME = 3;

export class DnsServer {
  readonly texts = new Map<string, string>();
  readonly addresses = new Map<string, string>();
  readonly ipv6Addresses = new Map<string, string>();
  /** An empty name is the null MX of RFC 7505. */
  readonly exchangers = new Map<string, readonly MxRecord[]>();
  /** By the name below `arpa`. */
  readonly pointers = new Map<string, readonly string[]>();
  readonly asked: string[] = [];
  /** While true, queries are received but get no response. */
  isSilent = false;
  /** The same, for the names in this domain only. */
  silentDomain: string | undefined;
  readonly #socket: Socket = createSocket('udp4');

  /** Returns the server's address, in the form that `Resolver.setServers` takes. */
  async start(): Promise<string> {
    this.#socket.on('message', (request, { port, address }) => {
      const response = this.#answer(request);
      const isMuted = this.silentDomain !== undefined && this.asked.at(-1)?.endsWith(this.silentDomain);
      if (!this.isSilent && !isMuted) this.#socket.send(response, port, address);
    });
    await new Promise<void>((resolve) => this.#socket.bind(0, '127.0.0.1', resolve));
    return `127.0.0.1:${this.#socket.address().port}`;
  }

  stop(): void {
    this.#socket.close();
  }

  #answer(request: Buffer): Buffer {
    const { id, questions = [] } = packet.decode(request);
    const name = questions[0]?.name.toLowerCase() ?? '';
    this.asked.push(name);
    const isKnown = [this.texts, this.addresses, this.ipv6Addresses, this.exchangers, this.pointers].some((all) =>
      all.has(name),
    );
    const flags =
      packet.AUTHORITATIVE_ANSWER |
      packet.RECURSION_DESIRED |
      packet.RECURSION_AVAILABLE |
      (isKnown ? 0 : NO_SUCH_NAME);
    const answers = questions.flatMap((asked) =>
      this.#dataOf(name, asked.type).map((data) => ({ ...asked, ttl: 60, data }) as Answer),
    );
    return packet.encode({ type: 'response', id, flags, questions, answers });
  }

  #dataOf(name: string, type: string): readonly unknown[] {
    const one = (value: string | undefined): string[] => (value === undefined ? [] : [value]);
    if (type === 'TXT') return one(this.texts.get(name)).map((text) => text.match(/.{1,255}/g) ?? ['']);
    if (type === 'A') return one(this.addresses.get(name));
    if (type === 'AAAA') return one(this.ipv6Addresses.get(name));
    if (type === 'PTR') return this.pointers.get(name) ?? [];
    const exchangers = type === 'MX' ? (this.exchangers.get(name) ?? []) : [];
    return exchangers.map(({ priority, exchange }) => ({ preference: priority, exchange: exchange || '.' }));
  }
}
