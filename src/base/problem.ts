/**
 * The world's mistakes, as values with a stable code: a disk that is full, a name that is taken, a copy that is not
 * there. The message states the action, then a colon and the state, then what to do next; it may be shown to an
 * administrator. What a mail client sees is made from the code, where its protocol is spoken.
 */
export class Problem extends Error {
  override name = 'Problem';
  readonly code: string;
  /** True when trying again later may succeed without anybody doing anything. */
  readonly temporary: boolean;

  constructor(code: string, message: string, options: { temporary?: boolean; cause?: unknown } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.temporary = options.temporary ?? false;
  }
}

export function temporaryProblem(code: string, message: string): Problem {
  return new Problem(code, message, { temporary: true });
}

export function isProblem(error: unknown, code?: string): error is Problem {
  return error instanceof Problem && (code === undefined || error.code === code);
}

/** One line for a log or a person, whatever was thrown. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // Node advises a flag that cannot help: the trust store has the machine's authorities already.
  return error.message.replace('; if the root CA is installed locally, try running Node.js with --use-system-ca', '');
}

export function errorCode(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}

/** Of a file or a folder. */
export function isMissing(error: unknown): boolean {
  return errorCode(error) === 'ENOENT';
}

/** For a message that must stay readable however long the list is: `a, b, c and 9 more`. */
export function abbreviatedList(names: readonly string[], most: number): string {
  const more = names.length > most ? ` and ${names.length - most} more` : '';
  return `${names.slice(0, most).join(', ')}${more}`;
}
