/**
 * Responds to a session in another storage group (remote/protocol.ts). Each request runs in a context of its own,
 * without a selected folder, through the same code as a client's command.
 */
import { isProblem, messageOf, Problem, temporaryProblem } from '../../base/problem.ts';
import { handler, handlersOf, type RequestOf, type ResponseOf } from '../../base/wire/method.ts';
import type { Channel } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { piecesFrom } from '../../copy-api/mailflow/message-pieces.ts';
import { forgotten } from '../../store/idempotency/command-history.ts';
import { remoteLimits, sessionLimits } from '../limits.ts';
import { type GivenMessage, storeMessages } from './commands/append.ts';
import { findCommand } from './dispatch.ts';
import { replyFor } from './errors.ts';
import { Output } from './output.ts';
import { decodeCommand, remoteMethods } from './remote/protocol.ts';
import { replayActionFor } from './replayed-commands.ts';
import type { EnabledExtensions } from './resume-state.ts';
import { SessionContext, type SessionContextOptions } from './session-context.ts';
import { printStatus } from './status-items.ts';
import { existingFolder } from './syntax/folder-name.ts';
import { Upload } from './upload.ts';
import type { UploadSpace } from './upload-space.ts';
import { ArgumentReader } from './wire/arguments.ts';
import { ImapSyntaxError } from './wire/token.ts';

type Options = SessionContextOptions & { readonly uploads: UploadSpace };
type Methods = typeof remoteMethods;

interface Scene {
  readonly session: SessionContext;
  readonly upload: Upload;
  readonly frontEnd: Rpc;
  /** The responses that have been flushed. */
  readonly output: readonly Buffer[];
}

export function serveRemoteRequests(channel: Channel, options: Options, onClose: () => void): void {
  const { account, clock, logger } = options;
  const upload = new Upload(options.uploads, { mailboxId: account.mailboxId, evict: () => channel.close('evicted') });
  /** Nothing leaves before the commit, as in a session. */
  const serve =
    <Q extends { readonly id?: string; readonly enabled?: EnabledExtensions }, A>(
      respond: (scene: Scene, request: Q) => Promise<A>,
    ) =>
    async (request: Q): Promise<A> => {
      account.slice.begin();
      const response = await respond(sceneOf(options, upload, frontEnd, request), request);
      await account.settled();
      return response;
    };
  const handlers = [
    handler(remoteMethods.run, serve(orRefusal(run))),
    handler(remoteMethods.append, serve(orRefusal(append))),
    handler(remoteMethods.list, serve(list)),
    handler(remoteMethods.identify, (address) => {
      const mailbox = account.store.mailboxByAddress(address);
      return mailbox === undefined ? null : { guid: mailbox.guid, address: mailbox.address };
    }),
  ];
  const frontEnd: Rpc = new Rpc(channel, {
    clock,
    // The listener has checked the caller's role.
    handlers: handlersOf(
      handlers,
      () => undefined,
      () => undefined,
    ),
    onClose: () => {
      upload.close();
      onClose();
    },
    onInternalError: (during, error) => logger.error({ during, reason: messageOf(error) }, 'imap.failed'),
  });
}

function sceneOf(
  options: Options,
  upload: Upload,
  frontEnd: Rpc,
  { id = '', enabled }: { readonly id?: string; readonly enabled?: EnabledExtensions },
): Scene {
  const output: Buffer[] = [];
  const out = new Output({
    account: options.account,
    send: async (parts) => void output.push(Buffer.concat(parts)),
    memory: undefined,
    highWaterBytes: sessionLimits.outputBytes,
    isClosed: () => frontEnd.isClosed,
  });
  const continuity = { once: { id: Buffer.from(id, 'hex'), mayBeRetry: true }, hasMoreToReplay: false };
  const parts = { out, upload, continuity, onChange: () => undefined, connect: async () => frontEnd };
  const session = new SessionContext(options, parts);
  Object.assign(session.enabled, enabled);
  return { session, upload, frontEnd, output };
}

/** If an earlier attempt has had an effect, a refusal would be wrong. The front end then reports an unknown outcome. */
function orRefusal<Q, A>(respond: (scene: Scene, request: Q) => Promise<A>) {
  return async (scene: Scene, request: Q) => {
    try {
      return await respond(scene, request);
    } catch (error) {
      const refusal = replyFor(error);
      if (refusal === 'close') throw temporaryProblem('NotActive', 'Cannot respond: this copy has stopped serving.');
      const { store, once } = scene.session;
      if (store.responseTo(once) !== undefined) throw forgotten();
      // The front end tries a mailbox again that is being moved.
      if (refusal === 'internal' || (isProblem(error) && error.temporary && refusal.code === 'UNAVAILABLE'))
        throw error;
      return { refusal };
    }
  };
}

async function run({ session, output }: Scene, request: RequestOf<Methods['run']>) {
  const command = decodeCommand(request.command);
  const args = new ArgumentReader(command.arguments, session.enabled.utf8);
  const definition = findCommand(command.name, args);
  const prepared = definition?.prepare(args, session.limits);
  if (definition === undefined || prepared?.folderName === undefined) throw new ImapSyntaxError('Unknown command');
  session.tag = command.tag;
  const { code } = await prepared.run(session, replayActionFor(session, definition, true) === 'done');
  await session.out.flush();
  return { output: Buffer.concat(output).toString('latin1'), code, condstore: session.enabled.condstore };
}

async function append(scene: Scene, { name, messages, remaining }: RequestOf<Methods['append']>) {
  const { session } = scene;
  const folder = existingFolder(session, name, { needs: 'i', orElse: 'TRYCREATE' });
  if (messages.length === 0) return { uidValidity: folder.uidValidity, uids: [] };
  if (remaining !== undefined && session.store.responseTo(session.once) === undefined) {
    const quota = session.store.settings.quota(folder.mailboxId);
    const fits = quota.usedBytes + remaining.sizeBytes <= quota.storageBytes;
    if (!fits || quota.usedMessages + remaining.messages > quota.messages)
      throw new Problem('MailboxFull', 'Cannot store the messages: they exceed the quota.');
  }
  return await storeMessages(session, name, await fetchMessages(scene, messages));
}

/** The bytes go where a client's upload would: into memory if they are few, and otherwise into a file. */
async function fetchMessages(
  { upload, frontEnd }: Scene,
  messages: RequestOf<Methods['append']>['messages'],
): Promise<GivenMessage[]> {
  const sumBytes = messages.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const read = piecesFrom(frontEnd, sumBytes);
  const whole = (await upload.announce(sumBytes)) ? undefined : await read(0, sumBytes);
  for (let at = 0; whole === undefined && at < sumBytes; at += remoteLimits.pieceBytes) {
    await upload.add(await read(at, remoteLimits.pieceBytes));
    upload.onActivity();
  }
  let end = 0;
  return messages.map(({ sizeBytes, dateMs, ...rest }) => {
    const start = end;
    end += sizeBytes;
    return { ...rest, dateMs, content: whole?.subarray(start, end) ?? { start, end } };
  });
}

async function list({ session }: Scene, request: RequestOf<Methods['list']>): Promise<ResponseOf<Methods['list']>> {
  const { account, slice } = session;
  const [folders, renamed]: [{ name: string; status: string }[], [string, string][]] = [[], []];
  for (const folder of account.folders()) {
    const hasStatus = request.status.length > 0 && account.rightsIn(folder).includes('r');
    folders.push({
      name: account.nameOf(folder),
      status: hasStatus ? await printStatus(session, folder, request.status) : '',
    });
    if (slice.isOver()) await slice.step();
  }
  for (const name of request.subscribed) {
    const current = account.currentName(name);
    if (current !== name) renamed.push([name, current]);
    if (slice.isOver()) await slice.step();
  }
  return { folders, renamed };
}
