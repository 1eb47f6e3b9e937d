/** Shows the PDF that the webmail sends. It runs none of the file's scripts, and has no links or forms. */
import { cmaps } from 'pdfjs-dist/cmaps';
import { GlobalWorkerOptions, getDocument, type PDFDocumentProxy } from 'pdfjs-dist/legacy/build/pdf.mjs';
import dingbats from 'pdfjs-dist/standard_fonts/FoxitDingbats.pfb';
import symbols from 'pdfjs-dist/standard_fonts/FoxitSymbol.pfb';
import jbig2 from 'pdfjs-dist/wasm/jbig2.wasm';
import openjpeg from 'pdfjs-dist/wasm/openjpeg.wasm';
import { viewerLimits } from './limits.ts';
import type { ViewerEvent, ViewerRequest } from './messages.ts';
import { Sheet } from './sheet.ts';

/** The decoders for scanned pages, the two standard fonts for which systems have no substitute, and Adobe's CMaps. */
const FILES = new Map([
  ['jbig2.wasm', jbig2],
  ['openjpeg.wasm', openjpeg],
  ['FoxitDingbats.pfb', dingbats],
  ['FoxitSymbol.pfb', symbols],
  ...cmaps,
]);

class EmbeddedFiles {
  async fetch({ filename }: { filename: string }): Promise<Uint8Array> {
    const base64 = FILES.get(filename);
    if (base64 === undefined) throw new Error(`Cannot load ${filename}: the viewer does not include it.`);
    return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  }
}

function tell(event: ViewerEvent): void {
  parent.postMessage(event, '*');
}

export function start(worker: Worker): void {
  GlobalWorkerOptions.workerPort = worker;
  addEventListener('keydown', ({ key }) => key === 'Escape' && tell('escape'));
  addEventListener('message', ({ source, data }: MessageEvent<ViewerRequest>) => {
    if (source !== parent) return;
    show(data).catch((error: Error) => tell(error.name === 'PasswordException' ? 'locked' : 'failed'));
  });
  tell('ready');
}

async function show({ bytes, texts, language, colorScheme }: ViewerRequest): Promise<void> {
  Object.assign(document.documentElement, { lang: language }).style.colorScheme = colorScheme;
  document.title = texts.title;
  const pages = Object.assign(document.createElement('div'), {
    className: 'pages',
    tabIndex: 0,
    textContent: texts.loading,
  });
  document.body.replaceChildren(pages);
  const pdf = await getDocument({ data: bytes, BinaryDataFactory: EmbeddedFiles, useWorkerFetch: false }).promise;
  const sheets = await addSheets(pages, pdf);
  const position = document.createElement('span');
  const showPosition = (): void => {
    const index = sheets.findLastIndex(({ element }) => element.offsetTop <= pages.scrollTop + pages.clientHeight / 2);
    position.textContent = `${texts.page} ${Math.max(0, index) + 1} / ${pdf.numPages}`;
  };
  pages.addEventListener('scroll', showPosition);
  showPosition();
  const tools = Object.assign(document.createElement('div'), { className: 'tools' });
  tools.append(position, ...zoomButtons(pages, texts));
  document.body.append(tools);
}

/** Only the pages near the visible ones have a canvas. The others take the first page's shape until they are drawn. */
async function addSheets(pages: HTMLElement, pdf: PDFDocumentProxy): Promise<Sheet[]> {
  const { width, height } = (await pdf.getPage(1)).getViewport({ scale: 1 });
  const length = Math.min(pdf.numPages, viewerLimits.pages);
  const sheets = Array.from({ length }, (_, index) => new Sheet(pdf, index + 1, width / height, () => tell('failed')));
  const byElement = new Map<Element, Sheet>(sheets.map((sheet) => [sheet.element, sheet]));
  const near = new IntersectionObserver(
    (entries) => {
      for (const { target, isIntersecting } of entries) byElement.get(target)?.setNear(isIntersecting);
    },
    { root: pages, rootMargin: '100%' },
  );
  const resized = new ResizeObserver(() => {
    for (const sheet of sheets) sheet.update();
  });
  pages.replaceChildren(...byElement.keys());
  for (const element of byElement.keys()) near.observe(element);
  resized.observe(sheets[0]!.element);
  return sheets;
}

function zoomButtons(pages: HTMLElement, texts: ViewerRequest['texts']): HTMLElement[] {
  const { zooms } = viewerLimits;
  let index = zooms.indexOf(1);
  const button = (textContent: string, label: string, step: number): HTMLElement => {
    const onclick = (): void => {
      const fraction = pages.scrollTop / pages.scrollHeight;
      index = Math.max(0, Math.min(zooms.length - 1, index + step));
      pages.style.setProperty('--zoom', String(zooms[index]));
      pages.scrollTop = fraction * pages.scrollHeight;
    };
    return Object.assign(document.createElement('button'), { textContent, title: label, ariaLabel: label, onclick });
  };
  return [button('−', texts.zoomOut, -1), button('+', texts.zoomIn, 1)];
}
