/** A role process that answers each connection which it is handed with what was read of it before. */
import { receiveSockets } from '../socket-pipe.ts';

receiveSockets(({ socket, hello }) => socket.end(hello));
process.send?.('ready');
