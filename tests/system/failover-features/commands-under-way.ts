/**
 * Mail programs change something all the time, and another copy becomes active, because the node of the first one was
 * killed or because somebody wants it. Whatever was under way at that moment is answered by the next copy, and was done
 * once. No connection ends. HOLDFAST_ROUNDS repeats it.
 */

import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { otherNode, STORAGE_GROUP } from '../../support/demo.ts';
import { ImapClient } from '../../support/imap-client.ts';
import type { Feature } from './feature.ts';

const ROUNDS = Number(process.env['HOLDFAST_ROUNDS'] ?? 2);
/** Said at once. */
const PIPELINED = 5;

type Change = (client: ImapClient, count: number) => Promise<void>;

/** Changes its mailbox until it is stopped, and counts what every answer says. */
class BusyClient {
  readonly #client: ImapClient;
  readonly #change: Change;
  readonly name: string;
  count = 0;
  #isStopped = false;
  #running: Promise<void> = Promise.resolve();

  constructor(name: string, client: ImapClient, change: Change) {
    this.name = name;
    this.#client = client;
    this.#change = change;
  }

  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
    this.#running.catch(() => undefined);
  }

  /** Resolves when more than the command under way was answered. */
  async goesOn(): Promise<void> {
    const { count } = this;
    const hasEnded = this.#running.then(() => true);
    while (this.count < count + 2) if (await Promise.race([hasEnded, pause(10, false)])) return;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running.catch((error: unknown) => {
      throw new Error(`${this.name}: ${String(error)}`, { cause: error });
    });
  }

  async messages(folder: string): Promise<number> {
    const { untagged } = await this.#client.ok(`STATUS ${folder} (MESSAGES)`);
    return Number(/MESSAGES (\d+)/.exec(untagged[0]?.text ?? '')?.[1]);
  }

  close(): void {
    this.#client.close();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      await this.#change(this.#client, this.count);
      this.count += 1;
    }
  }
}

const messageOf = (text: string): Buffer => Buffer.from(`Subject: ${text}\r\n\r\n${text}\r\n`);

/** The UIDs are those of messages that come one behind the other, each once. */
const changes: Readonly<Record<string, Change>> = {
  append: async (client, count) => {
    const { text } = await client.ok('APPEND Drafts', messageOf(`draft ${count}`));
    assert.match(text, new RegExp(`^\\[APPENDUID \\d+ ${count + 1}\\]`));
  },
  copy: async (client, count) => {
    const { text } = await client.ok('COPY 1 Drafts');
    assert.match(text, new RegExp(`^\\[COPYUID \\d+ 1 ${count + 1}\\]`));
  },
  'copy, pipelined': async (client, count) => {
    const answers = await client.pipelined(Array.from({ length: PIPELINED }, () => 'COPY 1 Drafts'));
    for (const [index, { text }] of answers.entries())
      assert.match(text, new RegExp(`^\\[COPYUID \\d+ 1 ${PIPELINED * count + index + 1}\\]`));
  },
  move: async (client, count) => {
    const { untagged } = await client.ok('MOVE 1 Drafts');
    const said = untagged.map(({ text }) => text).join('\n');
    assert.match(said, new RegExp(`\\[COPYUID \\d+ ${count + 1} ${count + 1}\\]`));
    assert.match(said, /^\* 1 EXPUNGE$/m);
  },
};

/** For those who move one after the other. */
const PREPARED = 8_000;

async function prepare(client: ImapClient, name: string): Promise<void> {
  await client.ok('APPEND INBOX', messageOf('first'));
  await client.ok('SELECT INBOX');
  for (let count = 1; name === 'move' && count < PREPARED; count *= 2) await client.ok('COPY 1:* INBOX');
}

export const commandsUnderWay: Feature = async ({ t, demo }) => {
  const { ports } = demo.description;
  const clients = await Promise.all(
    Object.entries(changes).map(async ([name, change], index) => {
      const client = await ImapClient.open('127.0.0.1', ports.imap);
      const Identity = `busy${index}@example.test`;
      await demo.cmdlet('New-Mailbox', { Identity, Password: 'secret', StorageGroup: STORAGE_GROUP });
      await client.login(Identity, 'secret');
      await prepare(client, name);
      return new BusyClient(name, client, change);
    }),
  );
  t.after(() => {
    for (const client of clients) client.close();
  });
  const start = async () => {
    for (const client of clients) client.start();
    await Promise.all(clients.map((client) => client.goesOn()));
  };
  const verify = async () => {
    await Promise.all(clients.map((client) => client.goesOn()));
    for (const client of clients) await client.stop();
    for (const client of clients) {
      const wanted = client.count * (client.name.endsWith('pipelined') ? PIPELINED : 1);
      assert.equal(await client.messages('Drafts'), wanted, client.name);
    }
  };
  const afterRestart = async () => {
    for (let round = 1; round < ROUNDS; round++) {
      const active = await demo.waitUntilHealthy();
      const move = { Identity: 'mbx01', TargetMachine: otherNode(active), MoveComment: 'test' };
      await start();
      await (round % 2 === 0 ? demo.kill(active) : demo.cmdlet('Move-ClusteredMailboxServer', move));
      await verify();
      if (round % 2 === 0) await demo.startHost(active);
    }
  };
  return { beforeKill: start, afterFailover: verify, afterRestart };
};
