/**
 * An expected failure with a stable code, such as a full disk, a name that is taken or a missing copy. Its message has
 * the form "Cannot ACTION: STATE. NEXT STEP." and may be shown to an administrator. Each mail protocol derives its own
 * response from the code.
 */
export class Problem extends Error {
  override name = 'Problem';
  readonly code: string;
  /** True if a later retry may succeed without intervention. */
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

/** The message of any thrown value, for a log or a user. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // Node suggests a flag that cannot help: the trust store already includes the machine's authorities.
  return error.message.replace('; if the root CA is installed locally, try running Node.js with --use-system-ca', '');
}

export function errorCode(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined;
}

/** Whether the error says that a file or folder does not exist. */
export function isMissing(error: unknown): boolean {
  return errorCode(error) === 'ENOENT';
}

/** For a message that must stay readable however long the list is: `a, b, c and 9 more`. */
export function abbreviatedList(names: readonly string[], most: number): string {
  const more = names.length > most ? ` and ${names.length - most} more` : '';
  return `${names.slice(0, most).join(', ')}${more}`;
}

/** For `catch`, where an expected failure simply gives no result. Internal errors are rethrown. */
export function ignoreProblem(error: unknown): undefined {
  if (!isProblem(error)) throw error;
}
