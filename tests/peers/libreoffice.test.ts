/**
 * LibreOffice and Holdfast make the same text and emphasis of the rich text bodies below HOLDFAST_OUTLOOK_SAMPLES.
 * Chromium renders the HTML of both. The runner does not provide `soffice`: install Debian's libreoffice-writer.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { test } from 'node:test';
import PostalMime from 'postal-mime';
import { runToEnd } from '../../src/base/async/turns.ts';
import type { OutlookItem } from '../../src/mail/outlook/item.ts';
import { mimeMessageOf } from '../../src/mail/outlook/mime/message.ts';
import { decompressRtf } from '../../src/mail/outlook/rtf/compressed-rtf.ts';
import { readRtf } from '../../src/mail/outlook/rtf/rtf-body.ts';
import { conversionWith, itemOf } from '../../src/mail/outlook/testing/items.ts';
import { CONTRACT, compressedRtf } from '../../src/mail/outlook/testing/rtf.ts';
import { TnefBudget } from '../../src/mail/outlook/tnef/budget.ts';
import { readTnef } from '../../src/mail/outlook/tnef/read-tnef.ts';
import { nodeTypes, openFile, PstFile } from '../../src/transfer/pst/pst-file.ts';
import { openBrowser } from '../support/console-page.ts';
import { skipWithout } from '../support/skip-without.ts';

const { HOLDFAST_OUTLOOK_SAMPLES: samples, HOLDFAST_SCREENSHOTS: screenshots } = process.env;
const RTF_BODY = 0x1009;

function* sampleItems(): Generator<[name: string, item: OutlookItem]> {
  yield ['contract', itemOf({ values: { [RTF_BODY]: compressedRtf(CONTRACT) } })];
  for (const path of globSync(`${samples}/tnef/*`)) {
    const tnef = runToEnd(readTnef(readFileSync(path), new TnefBudget()));
    if (tnef !== undefined) yield [basename(path), tnef.item];
  }
  for (const path of globSync(`${samples}/**/*.{pst,ost}`)) {
    using file = openFile(path);
    const pst = new PstFile(file);
    for (const { id } of pst.database.nodes())
      if ((id & 0x1f) === nodeTypes.item) yield [`${basename(path)}-${id}`, pst.item(id)];
  }
}

/** With its pictures as data URLs. */
async function ourPage(item: OutlookItem): Promise<string> {
  const message = mimeMessageOf(item, conversionWith());
  const { html = '', attachments } = await PostalMime.parse(message, { attachmentEncoding: 'base64' });
  return html.replace(/(?<=src=")cid:([^"]+)/g, (_, id) => {
    const { mimeType, content } = attachments.find(({ contentId }) => contentId === `<${id}>`) ?? assert.fail(id);
    return `data:${mimeType};base64,${content as string}`;
  });
}

/** Runs in the page. A line for each run of equal emphasis, without white space. */
const RUNS = `(() => {
  const runs = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const [text, element] = [walker.currentNode.data.replace(/\\s/g, ''), walker.currentNode.parentElement];
    if (text === '' || !element.checkVisibility()) continue;
    const { fontWeight, fontStyle, color } = getComputedStyle(element);
    const marks = [fontWeight, fontStyle, color, element.closest('a[href]')?.href];
    const around = ['u, ins, a[href]', 's, strike, del', 'sup', 'sub', 'li', 'td'];
    const key = [...marks, ...around.filter((selector) => element.closest(selector))].join(' ');
    if (runs.at(-1)?.[0] === key) runs.at(-1)[1] += text;
    else runs.push([key, text]);
  }
  return runs.map((run) => run.join(': '));
})()`;

test('LibreOffice: rich text bodies: the same text, emphasis, colours, links, list items and cells', {
  skip: samples === undefined ? 'HOLDFAST_OUTLOOK_SAMPLES is not set' : skipWithout(['soffice']),
}, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-libreoffice-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const pages = new Map<string, string>();
  for (const [name, item] of sampleItems()) {
    const stored = item.properties.bytes(RTF_BODY);
    const rtf = stored?.length ? decompressRtf(stored) : undefined;
    if (!rtf?.length || readRtf(rtf).source !== 'rtf') continue;
    writeFileSync(join(folder, `${name}.rtf`), rtf);
    pages.set(name, await ourPage(item));
  }
  const convert = ['--headless', '--convert-to', 'html:HTML (StarWriter):EmbedImages', ...globSync(`${folder}/*.rtf`)];
  execFileSync('soffice', [`-env:UserInstallation=file://${folder}/profile`, ...convert], { cwd: folder });
  const browser = await openBrowser();
  t.after(() => browser.close());
  const page = await browser.newPage({ offline: true, viewport: { width: 800, height: 400 } });
  const runsOf = async (name: string, html: string): Promise<unknown> => {
    await page.setContent(html);
    if (screenshots) await page.screenshot({ path: join(screenshots, `${name}.png`), fullPage: true });
    return await page.evaluate(RUNS);
  };
  for (const [name, html] of pages) {
    const theirs = await runsOf(`${name}-libreoffice`, readFileSync(join(folder, `${name}.html`), 'utf8'));
    const ours = await runsOf(`${name}-holdfast`, html);
    await t.test(name, () => assert.deepEqual(ours, theirs));
  }
  assert.ok(pages.size > 1);
});
