/** Push as server-sent events (RFC 8620 7.3). */
import type { FastifyRequest } from 'fastify';
import { isProblem } from '../../../base/problem.ts';
import { type Exchange, invalidVariable, urlVariable } from './exchange.ts';
import { httpLimits } from './limits.ts';

/** Resolves when the stream has ended. */
export async function streamEvents(exchange: Exchange): Promise<undefined> {
  const { request, reply, user, front, writers, watch, closed } = exchange;
  const { types, closesAfterState, pingSeconds } = parametersOf(request);
  const writer = writers.create(reply, pingSeconds);
  const failed = Promise.withResolvers<never>();
  const stream = front.stateStream({
    user,
    types,
    lastEventId: request.headers['last-event-id']?.toString(),
    onChange: (changed, eventId) => {
      writer.sendState({ '@type': 'StateChange', changed }, eventId);
      if (closesAfterState) writer.end();
    },
    onFailure: (error) => {
      // The copy may report the loss of access before `watch` does, and the stream must end in the same way.
      const isRevoked = isProblem(error, 'JmapDisabled') || isProblem(error, 'AccountNotFound');
      if (isRevoked && reply.raw.headersSent) writer.end();
      else failed.reject(error);
    },
  });
  const stopWatching = watch(() => writer.end());
  try {
    // The headers tell the client that no later change will be missed.
    await Promise.race([stream.start(), failed.promise]);
    writer.begin();
    await Promise.race([closed, failed.promise]);
  } finally {
    stopWatching();
    stream.close();
    writer.stop();
  }
}

function parametersOf(request: FastifyRequest) {
  const [types, closeAfter, ping] = [
    urlVariable(request, 'types') || '*',
    urlVariable(request, 'closeafter') || 'no',
    urlVariable(request, 'ping'),
  ];
  if (!/^(\*|[\w,]{1,1000})$/.test(types)) throw invalidVariable('types', '* or a list of type names');
  if (closeAfter !== 'no' && closeAfter !== 'state') throw invalidVariable('closeafter', 'state or no');
  if (!/^\d*$/.test(ping)) throw invalidVariable('ping', 'a number of seconds');
  return {
    types: types === '*' ? null : types.split(','),
    closesAfterState: closeAfter === 'state',
    pingSeconds: Math.min(Number(ping), httpLimits.maxPingSeconds),
  };
}
