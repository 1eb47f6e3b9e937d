/** Sends a page's requests to the host that served it. */

/** What the host refused, in its words. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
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
  throw new Refusal(response.status, await messageIn(response));
}

async function messageIn(response: Response): Promise<string> {
  try {
    return ((await response.json()) as { error: { message: string } }).error.message;
  } catch {
    return `The host returned HTTP status ${response.status}.`;
  }
}
