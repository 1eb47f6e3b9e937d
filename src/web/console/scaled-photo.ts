/** Converts any picture that the browser can show into a photo for Set-UserPhoto. Its metadata is left behind. */
import { TextUnreadable } from '../../base/text/file-text.ts';

/** Even noise stays below the server's 100 KiB at this size and quality. */
const SIDE_PIXELS = 320;
const QUALITY = 0.8;

/** The middle square of the picture, as JPEG in Base64. */
export async function scaledPhoto(file: Blob): Promise<string> {
  const bitmap = await createImageBitmap(file).catch((cause: unknown) => {
    throw new TextUnreadable('it is not a picture that this browser can show. Choose a JPEG or PNG file', { cause });
  });
  const square = Math.min(bitmap.width, bitmap.height);
  const side = Math.min(square, SIDE_PIXELS);
  const canvas = Object.assign(document.createElement('canvas'), { width: side, height: side });
  const context = Object.assign(canvas.getContext('2d')!, { imageSmoothingQuality: 'high', fillStyle: 'white' });
  context.fillRect(0, 0, side, side);
  const [left, top] = [(bitmap.width - square) / 2, (bitmap.height - square) / 2];
  context.drawImage(bitmap, left, top, square, square, 0, 0, side, side);
  return canvas.toDataURL('image/jpeg', QUALITY).split(',')[1] ?? '';
}
