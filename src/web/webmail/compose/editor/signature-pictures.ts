/** Makes pictures small enough for a signature, which stores them as data: URLs. */
import { embeddedPictures, replacePictureUrls } from '../draft/embedded-pictures.ts';
import { composeLimits } from '../draft/limits.ts';

const SMALLEST_PIXELS = 48;

export function dataUrlOf(file: Blob): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(reader.result as string);
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(file);
  });
}

/** The result is still too long if the text alone is, or if a picture cannot be decoded. */
export async function fitSignature(html: string): Promise<string> {
  if (html.length <= composeLimits.signatureCharacters) return html;
  const pictures = embeddedPictures(html, composeLimits.attachments);
  const text = replacePictureUrls(html, new Map(pictures.keys().map((url) => [url, ''])));
  const share = (composeLimits.signatureCharacters - text.length) / (html.split('<img src="data:').length - 1);
  const urls = new Map<string, string>();
  for (const [url, file] of pictures) {
    const bitmap = url.length > share ? await createImageBitmap(file).catch(() => undefined) : undefined;
    if (bitmap) urls.set(url, shrink(bitmap, share));
  }
  return replacePictureUrls(html, urls);
}

/** PNG keeps a logo sharp and transparent. A photo fits only as JPEG. */
function shrink(bitmap: ImageBitmap, characters: number): string {
  const longest = Math.max(bitmap.width, bitmap.height);
  for (let pixels = Math.min(longest, composeLimits.signaturePicturePixels); ; pixels *= 0.75) {
    const [width = 1, height = 1] = [bitmap.width, bitmap.height].map((side) => Math.ceil((side * pixels) / longest));
    const canvas = Object.assign(document.createElement('canvas'), { width, height });
    const context = Object.assign(canvas.getContext('2d')!, { imageSmoothingQuality: 'high' });
    context.drawImage(bitmap, 0, 0, width, height);
    const png = canvas.toDataURL('image/png');
    if (png.length <= characters) return png;
    Object.assign(context, { globalCompositeOperation: 'destination-over', fillStyle: 'white' });
    context.fillRect(0, 0, width, height);
    const jpeg = canvas.toDataURL('image/jpeg', 0.85);
    if (jpeg.length <= characters || pixels < SMALLEST_PIXELS) return jpeg;
  }
}
