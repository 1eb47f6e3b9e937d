/** Sends a page's requests to the host that served it. */

/** What the host refused, in its words. */
export class Refusal extends Error {
  readonly status: number;
  /** The code of the server's Problem, or empty. */
  readonly code: string;

  constructor(status: number, message: string, code = '') {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export interface Request {
  readonly body?: object;
  readonly secret?: string;
  readonly accept?: string;
  readonly signal?: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
}

export async function ask(method: string, path: string, request: Request): Promise<Response> {
  const { body, secret, accept, signal, headers } = request;
  const response = await fetch(path, {
    method,
    headers: {
      ...headers,
      ...(secret !== undefined && { authorization: `Bearer ${secret}` }),
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...(accept !== undefined && { accept }),
    },
    ...(body !== undefined && { body: JSON.stringify(body) }),
    ...(signal && { signal }),
  });
  if (response.ok) return response;
  throw await refusalIn(response);
}

async function refusalIn(response: Response): Promise<Refusal> {
  try {
    const { error } = (await response.json()) as { error: { message: string; code: string } };
    return new Refusal(response.status, error.message, error.code);
  } catch {
    return new Refusal(response.status, `The host returned HTTP status ${response.status}.`);
  }
}
