/**
 * The process that asks the votes on shares for its host's service. A share whose server is dead holds whoever asks it,
 * and the kernel may not let go of that thread even when its process is killed: until the server is back, the process
 * keeps its files, its ports and its locks. This one has none, so the service can end and begin again beside it.
 */
import { Rpc } from '../base/wire/rpc.ts';
import { parseAcceptorRequest } from '../cluster/votes/acceptor-message.ts';
import { ShareAcceptor } from '../platform/disk/share-acceptor.ts';
import { IpcChannel } from '../platform/network/ipc-channel.ts';
import { endProcess } from '../platform/process/end-process.ts';
import { machineClock } from '../platform/process/machine.ts';
import type { ShareRequest } from '../service/register/share-votes.ts';

export function runShareProcess(): void {
  const shares = new Map<string, ShareAcceptor>();
  const shareOf = ({ name, clusterId, path }: ShareRequest): ShareAcceptor => {
    const key = JSON.stringify([name, path]);
    // Files answer requests of every incarnation by what they hold; their own identity is not used here.
    const share = shares.get(key) ?? new ShareAcceptor({ name, identity: { clusterId, incarnation: 1 }, folder: path });
    shares.set(key, share);
    return share;
  };
  new Rpc(new IpcChannel(process, 'service'), {
    clock: machineClock,
    handlers: {
      vote: async (body) => {
        const request = JSON.parse(body.toString('utf8')) as ShareRequest;
        return Buffer.from(JSON.stringify(await shareOf(request).ask(parseAcceptorRequest(request.request))));
      },
    },
    onClose: () => endProcess(0),
  });
}
