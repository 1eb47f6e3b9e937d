/** One event in a user's default calendar, written and read by CalDAV. */
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { eventText } from '../../src/dav/testing/dav-world.ts';
import type { Demo } from './demo.ts';
import { waitFor } from './wait.ts';

/** `word` is its name, UID and summary. Each method retries until it succeeds. */
export function storedEvent(demo: Demo, word: string, user = demo.description.users[0]) {
  const { address, ports } = demo.description;
  const url = `https://${address}:${ports.selfService}/dav/calendars/${user?.address}/default/${word}.ics`;
  const options = { ca: readFileSync(join(demo.folder, 'ca', 'ca.pem')), auth: `${user?.address}:${user?.password}` };
  const send = (method: string, body = '') =>
    waitFor(`${method} ${url} succeeds`, async () => {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const headers = { 'content-type': 'text/calendar' };
        request(url, { ...options, method, headers, agent: false }, resolve)
          .on('error', reject)
          .end(body);
      });
      const content = await text(response);
      if ((response.statusCode ?? 0) >= 300) throw new Error(`${response.statusCode} ${content}`);
      return content;
    });
  const content = eventText(word, `SUMMARY:${word}`);
  return { content, put: () => send('PUT', content), get: () => send('GET'), remove: () => send('DELETE') };
}
