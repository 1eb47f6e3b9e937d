/**
 * The next server on the way of a benchmark's mail: it takes everything at once and keeps nothing but the count. It
 * shares the cores with what is measured, so it looks at no byte twice.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';

const END = Buffer.from('\r\n.\r\n');

export class RelaySink {
  messages = 0;
  readonly #sockets = new Set<Socket>();
  #next = Promise.withResolvers<number>();
  readonly #server: Server = createServer((socket) => this.#serve(socket));

  /** The port, on loopback. */
  async start(): Promise<number> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return (this.#server.address() as AddressInfo).port;
  }

  /** When the next message was here, as `performance.now()` has it. */
  next(): Promise<number> {
    return this.#next.promise;
  }

  stop(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #count(): void {
    this.messages += 1;
    this.#next.resolve(performance.now());
    this.#next = Promise.withResolvers();
  }

  #serve(socket: Socket): void {
    let isData = false;
    let rest: Buffer = Buffer.alloc(0);
    this.#sockets.add(socket);
    socket.setNoDelay(true);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('data', (chunk: Buffer) => {
      rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
      for (;;) {
        const mark = isData ? rest.indexOf(END) : rest.indexOf('\n');
        if (mark === -1) break;
        const line = isData ? '' : rest.toString('latin1', 0, 4).toUpperCase();
        rest = rest.subarray(mark + (isData ? END.length : 1));
        if (isData) this.#count();
        isData = line === 'DATA';
        socket.write(replyTo(line));
      }
      // Of a message only what may belong to its end.
      if (isData) rest = rest.subarray(Math.max(0, rest.length - END.length + 1));
    });
    socket.write('220 sink ESMTP\r\n');
  }
}

function replyTo(command: string): string {
  if (command === 'DATA') return '354 Go on\r\n';
  return command === 'EHLO' ? '250-sink\r\n250-8BITMIME\r\n250 PIPELINING\r\n' : '250 2.0.0 OK\r\n';
}
