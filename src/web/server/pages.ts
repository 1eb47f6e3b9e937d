/**
 * Serves the files of the console and the self-service page. They hold no secret and need no login. A page fetches its
 * data with a session in a header, so there is no cookie that a foreign page could exploit.
 */
import type { FastifyInstance, FastifyReply } from 'fastify';

/** What a browser loads; made from a folder of src/web when the program is built. */
export interface PageFiles {
  readonly script: string;
  readonly style: string;
}

/** All of it is ours, and is not escaped. */
export interface Page {
  /** The base name of its files, and the id of the element that it fills. */
  readonly name: string;
  readonly title: string;
  readonly withoutScript: string;
}

/** Nothing from elsewhere, nothing inline, and no text that could become a script. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'",
].join('; ');

export function sendPage(reply: FastifyReply, { name, title, withoutScript }: Page): FastifyReply {
  return reply
    .header('content-security-policy', POLICY)
    .header('referrer-policy', 'no-referrer')
    .header('cross-origin-opener-policy', 'same-origin')
    .type('text/html; charset=utf-8')
    .send(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="/${name}.css">
<script type="module" src="/${name}.js"></script>
</head>
<body>
<div id="${name}"></div>
<noscript>${withoutScript}</noscript>
</body>
</html>
`);
}

export function addPageFiles(app: FastifyInstance, { name }: Page, { script, style }: PageFiles): void {
  app.get(`/${name}.js`, async (_request, reply) => reply.type('text/javascript; charset=utf-8').send(script));
  app.get(`/${name}.css`, async (_request, reply) => reply.type('text/css; charset=utf-8').send(style));
}

export const selfServicePage: Page = {
  name: 'webmail',
  title: 'My mailbox',
  withoutScript: 'This page needs JavaScript.',
};
