/** Finds the pictures that HTML holds as data: URLs, as a signature does. Gmail and others do not show those. */

/** SVG can hold scripts, so it is only ever an attachment. */
export const PICTURE_TYPES = ['image/png', 'image/jpeg', 'image/gif', 'image/webp'];

/** Undefined unless the URL holds a picture of these types. */
export function fileOfDataUrl(url: string): File | undefined {
  const [, declared = '', encoded = ''] = /^data:([\w/]+)(?:;[\w=-]+)*;base64,(.+)$/is.exec(url) ?? [];
  const type = declared.toLowerCase().replace('/jpg', '/jpeg');
  const base64 = encoded.replace(/\s|%(0[ad]|20)|=/gi, '');
  if (!PICTURE_TYPES.includes(type) || /[^A-Za-z\d+/]/.test(base64) || base64.length % 4 === 1) return undefined;
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  return new File([bytes], type.replace('/', '.'), { type });
}

/** By URL. `html` comes from the editor, in which `src` is a picture's first attribute. */
export function embeddedPictures(html: string, limit: number): Map<string, File> {
  const found = new Map<string, File>();
  for (const [, url = ''] of html.matchAll(/<img src="(data:[^"]+)"/g)) {
    const file = found.has(url) || found.size >= limit ? undefined : fileOfDataUrl(url);
    if (file) found.set(url, file);
  }
  return found;
}

export function replacePictureUrls(html: string, urls: ReadonlyMap<string, string>): string {
  return html.replace(/(?<=<img src=")data:[^"]+/g, (url) => urls.get(url) ?? url);
}
