/** Real IMAP sessions in both storage groups, behind the real relay. Its clients need no password and no socket. */
import { allSessions } from '../../../src/access/all-sessions.ts';
import { ReplayBudget } from '../../../src/access/front/replay-buffer.ts';
import { SessionRelay } from '../../../src/access/front/session-relay.ts';
import { imapProtocol as protocol } from '../../../src/access/imap/imap-greeting.ts';
import { present } from '../../../src/base/assert.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { SeededRandom } from '../../../src/base/random.ts';
import { openMemoryFile as openFile } from '../../../src/base/testing/memory-file.ts';
import { MemoryNetwork } from '../../../src/base/testing/memory-network.ts';
import { DAY_MS } from '../../../src/base/units.ts';
import { Admission } from '../../../src/base/wire/admission.ts';
import { ReadScheduler } from '../../../src/base/wire/read-scheduler.ts';
import type { CopyFinder } from '../../../src/copy-api/client/copy-finder.ts';
import { CopyLanes } from '../../../src/copy-api/client/copy-lanes.ts';
import { searchHere as searchReader } from '../../../src/mailbox/testing/search-here.ts';
import { ImapLine, LOGIN_TAG } from '../../../src/sim/clients/imap-connection.ts';
import { clientAt } from '../../../src/sim/clients/simulated-access.ts';
import { ACCESS } from './jmap-access.ts';
import type { World } from './world.ts';

export class ImapAccess {
  /** What the sessions and the front end have logged as errors. */
  readonly errors: unknown[] = [];
  readonly #world: World;
  readonly #network = new MemoryNetwork();

  constructor(world: World, finders: readonly CopyFinder[] = world.groups.map(({ copies }) => copies.finder(ACCESS))) {
    const { clock, groups, cluster } = world;
    const logger = { ...silentLogger, error: (fields: unknown) => void this.errors.push(fields) };
    const yieldTurn = async () => undefined;
    for (const group of groups) {
      const customers = () => cluster.customers();
      const sessions = allSessions({ clock, logger, openFile, searchReader, yieldTurn, customers });
      group.services.set(protocol.service, (hello, channel) => {
        try {
          sessions.serve(group.store);
          sessions.join(channel, hello);
        } catch {
          channel.close('refused');
        }
      });
    }
    const random = new SeededRandom(6);
    const lanes = new CopyLanes(world.networkOf(ACCESS), clock);
    const parts = { protocol, finders, lanes, clock, logger, unanswered: new ReplayBudget() };
    const queues = { admission: new Admission(clock), reading: new ReadScheduler(clock) };
    this.#world = world;
    this.#network.host(ACCESS).listen(`${ACCESS}/imap`, (channel) =>
      channel.onFrame((login) => {
        const { storageGroup, ...mailbox } = JSON.parse(login.toString());
        const finder = present(
          finders.find((each) => each.storageGroup === storageGroup),
          'The group exists',
        );
        const client = clientAt(channel, (bytes) => relay.forward(bytes));
        const restMark = random.bytes(16).toString('hex');
        const relay: SessionRelay = new SessionRelay({ ...parts, ...queues, ...mailbox, client, finder, restMark });
        channel.onClose((reason) => relay.close(reason));
        void finder.whenActive(DAY_MS).then(() => relay.begin(() => ({ tag: LOGIN_TAG, rest: Buffer.alloc(0) })));
      }),
    );
  }

  /** The caller advances the clock, for this and for each command. */
  async logIn(user: string): Promise<ImapLine> {
    const [login] = this.#world.groups.flatMap(({ store, name }) => {
      const mailbox = store.mailboxByAddress(user);
      return mailbox ? { storageGroup: name, mailboxId: mailbox.id, guid: mailbox.guid, address: mailbox.address } : [];
    });
    const channel = await this.#network.host('client').connect(`${ACCESS}/imap`, DAY_MS);
    channel.send(Buffer.from(JSON.stringify(present(login, 'The user exists'))));
    const line = new ImapLine(channel, this.#world.clock, DAY_MS);
    await line.ready;
    return line;
  }
}
