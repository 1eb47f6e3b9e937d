/**
 * Real and hostile HTML mail in Chromium, through the webmail's sanitiser, frame and policies. No request can leave the
 * machine: the browser resolves only 127.0.0.1, and all requests but those to the test's two servers are aborted.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { build } from 'esbuild';
import type { Browser } from 'playwright-core';
import PostalMime from 'postal-mime';
import { silentLogger } from '../../src/base/logger.ts';
import { HANG_LIMIT_MS } from '../../src/base/testing/hang-limit.ts';
import { corpusMails } from '../../src/mail/testing/corpus.ts';
import { openApp } from '../../src/web/server/http.ts';
import { addMailFrames, addPageFiles, selfServicePage, sendPage } from '../../src/web/server/pages.ts';
import { openBrowser } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';
import { PICTURE } from '../support/webmail/sample-mail.ts';

const skip = skipWithout(['chromium']);

/** `extra` elements skip the sanitiser, to try the frame alone. */
const PAGE_SCRIPT = `
import { createFrame, fillFrame } from './frame.ts';
import { element, foldQuotes } from './markup.ts';
import { renderHtml } from './render-html.ts';
let stop;
globalThis.show = async (text, { allowsRemote = false, extra = [] }) => {
  stop?.();
  const html = renderHtml(text, { allowsRemote, urlOfPart: () => undefined });
  foldQuotes(html.root);
  const frame = await new Promise((onReady) => document.body.replaceChildren(createFrame({ allowsRemote, onReady })));
  stop = fillFrame(frame, html);
  const { body, images } = frame.contentDocument;
  for (const [tag, properties] of extra) Object.assign(body.appendChild(element(tag)), properties);
  await Promise.allSettled([...images].map((image) => image.decode()));
  await new Promise(requestAnimationFrame);
  return { hasRemote: html.hasRemotePictures, markup: html.root.outerHTML, text: body.innerText, height: frame.clientHeight };
};`;

interface Shown {
  readonly hasRemote: boolean;
  readonly markup: string;
  readonly text: string;
  readonly height: number;
}

let browser: Browser | undefined;
after(() => browser?.close());

async function servePage(t: TestContext): Promise<string> {
  const stdin = { contents: PAGE_SCRIPT, resolveDir: join(import.meta.dirname, '../../src/web/webmail/html') };
  const { outputFiles } = await build({ stdin, bundle: true, write: false });
  const { app } = openApp({ logger: silentLogger });
  app.get('/', (_request, reply) => sendPage(reply, selfServicePage));
  addPageFiles(app, selfServicePage, { script: outputFiles[0]!.text, style: 'iframe { width: 700px }' });
  addMailFrames(app);
  t.after(() => app.close());
  return await app.listen({ host: '127.0.0.1', port: 0 });
}

/** Stands for the sender's web server. It counts connections too, because a preconnect makes no request. */
async function serveTracker(t: TestContext) {
  const seen = { connections: 0, paths: new Set<string | undefined>(), withReferrer: new Set<string | undefined>() };
  const server = createServer(({ url, headers }, response) => {
    seen.paths.add(url);
    if (headers.referer) seen.withReferrer.add(url);
    response.setHeader('content-type', 'image/png').end(PICTURE);
  });
  await once(server.on('connection', () => seen.connections++).listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return { seen, tracker: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function openViewer(t: TestContext) {
  const [own, { seen, tracker }] = [await servePage(t), await serveTracker(t)];
  browser ??= await openBrowser(['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']);
  const context = await browser.newContext();
  context.setDefaultTimeout(HANG_LIMIT_MS);
  t.after(() => context.close());
  const expected = ['', 'webmail.js', 'webmail.css', 'frame/local', 'frame/remote'].map((path) => `${own}/${path}`);
  const outside: string[] = [];
  await context.route('**', (route) => {
    const url = route.request().url();
    if (!expected.includes(url)) outside.push(url);
    return expected.includes(url) || url.startsWith(`${tracker}/`) ? route.continue() : route.abort();
  });
  const page = await context.newPage();
  await page.goto(own);
  const show = (html: string, options = {}) => page.evaluate<Shown>(`show(...${JSON.stringify([html, options])})`);
  return { page, show, outside, seen, tracker };
}

test('HTML mail: the corpus: renders without any outside request', { skip }, async (t) => {
  const { show, outside, tracker } = await openViewer(t);
  const counts = { messages: 0, withText: 0, withRemotePictures: 0 };
  for (const { name, bytes } of corpusMails(process.env['HOLDFAST_CORPUS'] === 'all' ? 1 : 61)) {
    const html = /text\/html/i.test(bytes.toString('latin1')) && (await PostalMime.parse(bytes)).html;
    if (!html) continue;
    const { text, height, hasRemote } = await show(html);
    assert.deepEqual(outside, [], name);
    counts.messages++;
    counts.withText += Number(text.trim() !== '' && height > 10);
    counts.withRemotePictures += Number(hasRemote);
  }
  t.diagnostic(JSON.stringify(counts));
  assert.ok(counts.withRemotePictures > 5 && counts.withText > 0.8 * counts.messages);
  await show(`<img src="${tracker}/asked">`, { allowsRemote: true });
  assert.deepEqual(outside, [`${tracker}/asked`], 'a request would have been noticed');
});

const hostileMail = (url: string): string => `<html><head>
<base href="${url}/base/"><meta http-equiv="refresh" content="0;url=${url}/refresh"><meta name="referrer" content="unsafe-url">
${['stylesheet', 'prefetch', 'preconnect', 'icon'].map((rel) => `<link rel="${rel}" href="${url}/${rel}">`).join('')}
<style><!-- @import "${url}/import"; @font-face { font-family: f; src: url(${url}/font) }
p { font-family: f; background: \\75rl(${url}/sheet) } --></style><script src="${url}/script"></script></head>
<body background="${url}/background" onload="top.document.title = 'ran'">
<a href="${url}/link" ping="${url}/ping" target="_top" rel="opener" referrerpolicy="unsafe-url">Offer</a>
<a href="javascript:top.document.title = 'ran'">Script</a><a href="/my/log-out">Relative</a><p>Text</p>
<div style="min-height: 110vh; background: image-set('${url}/style' 1x)">Tall</div>
<img src="${url}/img" srcset="${url}/srcset 1x" name="documentElement"><img src="relative" onerror="top.document.title = 'ran'">
<picture><source srcset="${url}/source"><img></picture><video poster="${url}/poster" src="${url}/video"></video>
<svg><image href="${url}/svg"/></svg><iframe src="${url}/iframe"></iframe><object data="${url}/object"></object>
<form action="${url}/form"><input type="image" src="${url}/input"><input type="password"><button>Go</button></form>`;

test('HTML mail: hostile markup: nothing runs, and only pictures load, after the user asks', { skip }, async (t) => {
  const { page, show, outside, seen, tracker } = await openViewer(t);
  const { markup, height } = await show(hostileMail(tracker));
  assert.doesNotMatch(markup, /<(base|meta|link|script|svg|iframe|object|form|input|video)|'ran'|ping=|srcset|\/my\//);
  assert.ok(height > 600 && height < 1_000, `${height} pixels high`);
  const extra = [
    ['script', { textContent: "top.document.title = 'ran'" }],
    ['img', { srcset: `${tracker}/srcset 1x` }],
    ['link', { rel: 'stylesheet', href: `${tracker}/stylesheet` }],
    ['meta', { httpEquiv: 'refresh', content: `0;url=${tracker}/refresh` }],
  ];
  await show('', { extra });
  await show('');
  assert.deepEqual([outside, seen.connections], [[], 0]);

  await show(hostileMail(tracker), { allowsRemote: true });
  await waitFor('the pictures are loaded', async () => seen.paths.size >= 4 || undefined);
  const opened = page.context().waitForEvent('page');
  await page.frameLocator('iframe').getByText('Offer').click();
  await (await opened).waitForURL(`${tracker}/link`);
  assert.equal(await (await opened).evaluate('opener'), null);
  seen.paths.delete('/favicon.ico');
  assert.deepEqual(seen.paths, new Set(['/background', '/sheet', '/style', '/img', '/link']));
  // For pictures in CSS, Chromium ignores the document's referrer policy and sends its origin.
  for (const path of ['/link', '/img', '/background']) assert.ok(!seen.withReferrer.has(path), path);
  assert.equal(await page.title(), selfServicePage.title);
});

test('HTML mail: quotes: folded at the end of a reply, but not between answers or alone', { skip }, async (t) => {
  const { show } = await openViewer(t);
  const quote = '<blockquote type="cite">Lunch?</blockquote>';
  for (const [html, visible] of [
    [`${quote}Yes${quote}`, 'Lunch? Yes Quoted text'],
    ['Yes<div id="divRplyFwdMsg">From: Jo</div><p>Lunch?</p>', 'Yes Quoted text'],
    [quote, 'Lunch?'],
  ] as const)
    assert.equal((await show(html)).text.replace(/\s+/g, ' '), visible);
});

test('HTML mail: the front end is down: the frame is filled only once it has its policy', { skip }, async (t) => {
  const { page, show, outside, tracker } = await openViewer(t);
  await page.clock.install();
  const failures = [{ status: 503, contentType: 'text/html', body: 'No server is available' }, undefined];
  await page.route(
    '**/frame/local',
    (route) => {
      const response = failures.shift();
      return response ? route.fulfill(response) : route.abort();
    },
    { times: failures.length },
  );
  const shown = show(`<p style="background: url(${tracker}/style)">Hello</p>`);
  await waitFor('the frame is filled', () =>
    Promise.race([shown, page.clock.fastForward(2_000).then(() => undefined)]),
  );
  assert.deepEqual([(await shown).text, failures, outside], ['Hello', [], []]);
});
