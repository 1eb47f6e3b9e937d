/** The files of PDF.js that have no types. scripts/build.mjs embeds the binary ones as base64. */

declare module '*.wasm' {
  const base64: string;
  export default base64;
}

declare module '*.pfb' {
  const base64: string;
  export default base64;
}

declare module 'pdfjs-dist/cmaps' {
  export const cmaps: readonly (readonly [name: string, base64: string])[];
}

declare module 'pdfjs-dist/legacy/build/pdf.worker.mjs';
