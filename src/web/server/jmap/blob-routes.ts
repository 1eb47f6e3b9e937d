/** Uploads and downloads over HTTP (RFC 8620 6.1, 6.2). Both are streamed. */
import { pipeline } from 'node:stream/promises';
import { bodyOf, type Exchange, urlVariable } from './exchange.ts';

const BINARY = 'application/octet-stream';
const MEDIA_TYPE = /^[\w!#$&^.+-]{1,127}\/[\w!#$&^.+-]{1,127}( ?;[ -+\--~]{0,255})?$/;

export async function upload({ request, user, front }: Exchange): Promise<object> {
  const accountId = urlVariable(request, 'accountId');
  const stored = await front.upload({ user, accountId }, bodyOf(request, 'maxSizeUpload'));
  return { accountId, ...stored, type: request.headers['content-type'] ?? BINARY };
}

/** Anyone can send a user a file, and the URL chooses its type. So a browser must never interpret the response. */
export async function download({ request, reply, user, front }: Exchange): Promise<undefined> {
  const [accountId = '', blobId = '', name = '', type = ''] = ['accountId', 'blobId', '*', 'type'].map((each) =>
    urlVariable(request, each),
  );
  const { sizeBytes, chunks } = await front.download({ user, accountId }, blobId);
  // A script or style element ignores Content-Disposition, and the page's policy trusts its own origin.
  const isEmbedded = (request.headers['sec-fetch-dest'] ?? 'empty') !== 'empty';
  const headers = downloadHeaders(MEDIA_TYPE.test(type) && !isEmbedded ? type : BINARY, name);
  reply.hijack().raw.writeHead(200, { ...headers, 'content-length': sizeBytes });
  await pipeline(chunks, reply.raw);
}

export function downloadHeaders(type: string, name: string): Record<string, string> {
  return {
    'content-type': type,
    'content-disposition': attachmentNamed(name.slice(0, 255).toWellFormed()),
    'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
    'cross-origin-resource-policy': 'same-origin',
    'x-content-type-options': 'nosniff',
    // A shared computer's cache would keep the file after the logout.
    'cache-control': 'no-store',
  };
}

/** RFC 6266 4.1 and RFC 8187. */
function attachmentNamed(name: string): string {
  const encoded = encodeURIComponent(name).replace(
    /['()*]/g,
    (character) => `%${character.charCodeAt(0).toString(16)}`,
  );
  return `attachment; filename="${name.replace(/[^\w .()+,=@-]/g, '_')}"; filename*=UTF-8''${encoded}`;
}
