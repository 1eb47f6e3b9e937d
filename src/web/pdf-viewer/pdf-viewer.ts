/**
 * The entry point of the PDF viewer, which runs in a sandboxed frame. The frame can load nothing, so this one script
 * is also its worker.
 */

if (typeof document === 'undefined') void import('pdfjs-dist/legacy/build/pdf.worker.mjs');
else {
  const script = new Blob([document.currentScript!.textContent], { type: 'text/javascript' });
  void import('./viewer.ts').then(({ start }) => start(new Worker(URL.createObjectURL(script))));
}
