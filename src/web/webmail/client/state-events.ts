/** Parses the event stream of JMAP push. */
import { limits } from '../limits.ts';

/** Returns a function that takes a stream's text, split anywhere, and returns the data of complete `state` events. */
export function stateEventParser(): (text: string) => string[] {
  let rest = '';
  return (text) => {
    const events = (rest + text.replaceAll('\r', '')).split('\n\n');
    rest = events.pop() ?? '';
    if (rest.length > limits.eventCharacters) throw new RangeError('A push event is too long.');
    const states = events.filter((event) => /^event: ?state$/m.test(event));
    return states.map((event) => [...event.matchAll(/^data: ?(.*)$/gm)].map(([, data]) => data).join('\n'));
  };
}
