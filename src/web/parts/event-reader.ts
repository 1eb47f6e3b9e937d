/** Parses server-sent events from text chunks that are cut anywhere (HTML standard, 9.2.6). */

export interface ServerEvent {
  readonly kind: string;
  readonly data: string;
}

/** An event is one line of JSON. The longest is a list: a mailbox takes about 500 characters. */
const MAX_EVENT_CHARACTERS = 128 * 1024 * 1024;

export class EventTooLong extends Error {}

export class EventReader {
  /** The id of the latest event that had one. */
  lastId: string | undefined;
  /** The chunks of the unfinished event. They are joined once, when it ends. */
  #parts: string[] = [];
  #characters = 0;

  /** Returns the events that `chunk` completes. Comments, which are the server's keep-alives, are not events. */
  read(chunk: string): readonly ServerEvent[] {
    const text = chunk.replaceAll('\r', '');
    if (text === '') return [];
    const endsOne = `${this.#parts.at(-1)?.slice(-1) ?? ''}${text}`.includes('\n\n');
    this.#parts.push(text);
    this.#characters += text.length;
    if (this.#characters > MAX_EVENT_CHARACTERS) throw new EventTooLong('The server sent an event that is too long.');
    if (!endsOne) return [];
    const blocks = this.#parts.join('').split('\n\n');
    const rest = blocks.pop() ?? '';
    this.#parts = [rest];
    this.#characters = rest.length;
    for (const block of blocks) this.lastId = /^id: ?(.*)$/m.exec(block)?.[1] ?? this.lastId;
    return blocks.flatMap(eventOf);
  }
}

function eventOf(block: string): readonly ServerEvent[] {
  const fields = block.split('\n').map((line) => /^(event|data): ?(.*)$/.exec(line));
  const valuesOf = (name: string) => fields.flatMap((field) => (field?.[1] === name ? [field[2] ?? ''] : []));
  const data = valuesOf('data');
  return data.length === 0 ? [] : [{ kind: valuesOf('event')[0] ?? 'message', data: data.join('\n') }];
}
