/** A CalDAV client, which follows the default calendar with sync-collection and sends its password each time. */
import { eventText } from '../../calendar-events.ts';
import { addressOf, PASSWORD } from '../protocol.ts';
import { Route, timed } from './context.ts';
import { HttpClient } from './http-client.ts';

const NAMESPACES = 'xmlns="DAV:" xmlns:c="urn:ietf:params:xml:ns:caldav"';

export class CalendarClient {
  readonly #http: HttpClient;
  readonly #authorization: string;
  #path = '';
  #token = '';
  #events = 0;

  constructor(user: number) {
    this.#http = new HttpClient(new Route(user));
    this.#authorization = `Basic ${btoa(`${addressOf(user)}:${PASSWORD}`)}`;
  }

  async start(): Promise<void> {
    const principal = await this.#findHref('/dav/', 'current-user-principal');
    this.#path = `${await this.#findHref(principal, 'c:calendar-home-set')}default/`;
    await this.sync();
  }

  async sync(): Promise<void> {
    const request = `<sync-token>${this.#token}</sync-token><sync-level>1</sync-level><prop><getetag/></prop>`;
    const list = await this.#send('REPORT', this.#path, 'sync-collection', request);
    const hrefs = Array.from(list.matchAll(/href>([^<]+\.ics)</g), ([, href]) => `<href>${href}</href>`);
    const wanted = `<prop><getetag/><c:calendar-data/></prop>${hrefs.join('')}`;
    if (hrefs.length > 0) await this.#send('REPORT', this.#path, 'c:calendar-multiget', wanted);
    this.#token = /sync-token>([^<]+)</.exec(list)?.[1] ?? '';
  }

  async addEvent(): Promise<void> {
    const [number, headers] = [this.#events++, { 'content-type': 'text/calendar' }];
    await this.#request('PUT', `${this.#path}${number}.ics`, eventText(number), headers);
  }

  stop(): void {
    this.#http.close();
  }

  async #findHref(path: string, property: string): Promise<string> {
    const response = await this.#send('PROPFIND', path, 'propfind', `<prop><${property}/></prop>`);
    return [...response.matchAll(/href>([^<]+)</g)].at(-1)?.[1] ?? '';
  }

  #send(method: string, path: string, element: string, content: string): Promise<string> {
    const body = `<${element} ${NAMESPACES}>${content}</${element}>`;
    return this.#request(method, path, body, { 'content-type': 'application/xml', depth: '0' });
  }

  #request(method: string, path: string, body: string, more: Readonly<Record<string, string>>): Promise<string> {
    const headers = { ...more, authorization: this.#authorization };
    return timed('CalDAV', () => this.#http.text(path, { method, headers, body }));
  }
}
