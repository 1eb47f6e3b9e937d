/**
 * The next server for a benchmark's outgoing mail. It accepts everything at once, and keeps only the count. It shares
 * the cores with the measured server, so it scans no byte twice.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';

const END = Buffer.from('\r\n.\r\n');

export class RelaySink {
  messages = 0;
  readonly #sockets = new Set<Socket>();
  #next = Promise.withResolvers<number>();
  readonly #server: Server = createServer((socket) => this.#serve(socket));

  /** Returns the port. */
  async start(port = 0, address = '127.0.0.1'): Promise<number> {
    await new Promise<void>((resolve) => this.#server.listen(port, address, resolve));
    return (this.#server.address() as AddressInfo).port;
  }

  /** Resolves to the `performance.now()` at which the next message has arrived. */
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
      // Of a message, keep only the bytes that may begin its terminator.
      if (isData) rest = rest.subarray(Math.max(0, rest.length - END.length + 1));
    });
    socket.write('220 sink ESMTP\r\n');
  }
}

function replyTo(command: string): string {
  if (command === 'DATA') return '354 Go on\r\n';
  return command === 'EHLO' ? '250-sink\r\n250-8BITMIME\r\n250 PIPELINING\r\n' : '250 2.0.0 OK\r\n';
}
