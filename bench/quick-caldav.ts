/** A minimal CalDAV client on persistent connections. It scans the XML, so that the server is what is measured. */
import http from 'node:http';
import https from 'node:https';

const NAMESPACES = 'xmlns="DAV:" xmlns:c="urn:ietf:params:xml:ns:caldav"';
const WITH_DATA = '<prop><getetag/><c:calendar-data/></prop>';
/** As in Thunderbird. */
const MULTIGET_BATCH = 100;

export interface CaldavServer {
  readonly origin: string;
  readonly socketPath?: string;
  readonly user: string;
  readonly password: string;
}

/** The text of each element with this local name. */
function texts(xml: string, name: string): string[] {
  return Array.from(xml.matchAll(new RegExp(`<(?:\\w+:)?${name}(?: [^>]*)?>([^<]+)`, 'g')), ([, text = '']) => text);
}

export class QuickCaldav {
  readonly #transport: typeof http | typeof https;
  readonly #options: https.RequestOptions & { readonly agent: http.Agent };
  readonly #origin: string;
  #calendar = '';

  private constructor({ origin, socketPath, user, password }: CaldavServer) {
    this.#origin = origin;
    this.#transport = origin.startsWith('https:') ? https : http;
    const agent = new this.#transport.Agent({ keepAlive: true });
    // The demo's certificate is self-signed.
    this.#options = { agent, socketPath, auth: `${user}:${password}`, rejectUnauthorized: false };
  }

  /** Creates a calendar to work in. */
  static async open(server: CaldavServer): Promise<QuickCaldav> {
    const client = new QuickCaldav(server);
    const principal = await client.#findHref('/.well-known/caldav', 'current-user-principal');
    client.#calendar = `${await client.#findHref(principal, 'c:calendar-home-set')}bench/`;
    await client.#send('MKCALENDAR', client.#calendar, '');
    return client;
  }

  /** Connects and logs in, without touching the calendar. */
  async logIn(): Promise<void> {
    await this.#findHref('/.well-known/caldav', 'current-user-principal');
  }

  async put(name: string, text: string): Promise<void> {
    await this.#send('PUT', `${this.#calendar}${name}.ics`, text, { 'content-type': 'text/calendar' });
  }

  /** Returns the response. The times are in iCalendar's format. */
  query(start: string, end: string): Promise<string> {
    const events = `<c:comp-filter name="VEVENT"><c:time-range start="${start}" end="${end}"/></c:comp-filter>`;
    const filter = `<c:filter><c:comp-filter name="VCALENDAR">${events}</c:comp-filter></c:filter>`;
    return this.#report('c:calendar-query', WITH_DATA + filter, 1);
  }

  /** Lists the changes since `token`, which is '' for a first sync, and returns the responses with their data. */
  async sync(token: string): Promise<{ token: string; responses: string[] }> {
    const request = `<sync-token>${token}</sync-token><sync-level>1</sync-level><prop><getetag/></prop>`;
    const list = await this.#report('sync-collection', request, 0);
    const hrefs = texts(list, 'href').filter((href) => href.endsWith('.ics'));
    const responses: string[] = [];
    for (let first = 0; first < hrefs.length; first += MULTIGET_BATCH) {
      const batch = hrefs.slice(first, first + MULTIGET_BATCH).map((href) => `<href>${href}</href>`);
      responses.push(await this.#report('c:calendar-multiget', WITH_DATA + batch.join(''), 1));
    }
    const [next = ''] = texts(list, 'sync-token');
    if (!list.includes('HTTP/1.1 507')) return { token: next, responses };
    // The list was truncated (RFC 6578 3.6).
    const rest = await this.sync(next);
    return { token: rest.token, responses: [...responses, ...rest.responses] };
  }

  /** A later request opens a new connection. */
  close(): void {
    this.#options.agent.destroy();
  }

  async #findHref(path: string, property: string): Promise<string> {
    const body = `<propfind ${NAMESPACES}><prop><${property}/></prop></propfind>`;
    return texts(await this.#send('PROPFIND', path, body, { depth: 0 }), 'href').at(-1) ?? '';
  }

  #report(name: string, content: string, depth: number): Promise<string> {
    return this.#send('REPORT', this.#calendar, `<${name} ${NAMESPACES}>${content}</${name}>`, { depth });
  }

  async #send(method: string, path: string, body: string, headers: http.OutgoingHttpHeaders = {}): Promise<string> {
    const options = { ...this.#options, method, headers: { 'content-type': 'application/xml', ...headers } };
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      this.#transport.request(new URL(path, this.#origin), options, resolve).on('error', reject).end(body);
    });
    const content = Buffer.concat(await response.toArray()).toString('latin1');
    const {
      statusCode = 0,
      headers: { location },
    } = response;
    if (statusCode < 300) return content;
    if (location !== undefined && path.startsWith('/.well-known/')) return this.#send(method, location, body, headers);
    throw new Error(`${method} ${this.#origin}${path} gets ${statusCode}: ${content}`);
  }
}
