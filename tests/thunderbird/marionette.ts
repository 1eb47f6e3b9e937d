/** A client of Mozilla's remote control protocol. Each message is JSON, after its length in bytes and a colon. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

type Response = [type: 1, id: number, error: { message: string; stacktrace: string } | null, result: unknown];

async function* messagesOf(socket: Socket): AsyncGenerator<unknown, undefined> {
  let pending = Buffer.alloc(0);
  for await (const chunk of socket) {
    pending = Buffer.concat([pending, chunk as Buffer]);
    for (let colon = pending.indexOf(':'); colon >= 0; colon = pending.indexOf(':')) {
      const end = colon + 1 + Number(pending.toString('latin1', 0, colon));
      if (pending.length < end) break;
      yield JSON.parse(pending.toString('utf8', colon + 1, end));
      pending = pending.subarray(end);
    }
  }
}

export class Marionette {
  readonly #socket: Socket;
  readonly #messages: AsyncGenerator<unknown, undefined>;
  #commands = 0;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#messages = messagesOf(socket);
  }

  static async connect(port: number): Promise<Marionette> {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    const client = new Marionette(socket);
    // The greeting.
    await client.#messages.next();
    return client;
  }

  /** One command at a time. */
  async send(command: string, parameters: object): Promise<unknown> {
    const text = JSON.stringify([0, ++this.#commands, command, parameters]);
    this.#socket.write(`${Buffer.byteLength(text)}:${text}`);
    const { value } = await this.#messages.next();
    if (value === undefined) throw new Error(`${command}: the connection has closed`);
    const [, , error, result] = value as Response;
    if (error !== null) throw new Error(`${command}: ${error.message}\n${error.stacktrace}`);
    return result;
  }

  close(): void {
    this.#socket.destroy();
  }
}
