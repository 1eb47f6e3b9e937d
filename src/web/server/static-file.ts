/** Serves a text that is fixed while the process runs. It is compressed once, on first use, and revalidated by ETag. */
import { hash } from 'node:crypto';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';
import type { FastifyReply, FastifyRequest } from 'fastify';

/** Quality 10 saves 7% of a page, and delays only a process's first visitor. For the PDF viewer it is too slow. */
const qualityFor = (text: string): number => (text.length < 1_000_000 ? 10 : 6);

const compressors = {
  br: (text: string) =>
    promisify(brotliCompress)(text, { params: { [constants.BROTLI_PARAM_QUALITY]: qualityFor(text) } }),
  gzip: (text: string) => promisify(gzip)(text),
};

type Encoding = keyof typeof compressors;

/** RFC 9110 12.5.3: a weight of zero refuses an encoding. */
function chooseEncoding(acceptEncoding = ''): Encoding | undefined {
  const offers = acceptEncoding.toLowerCase().split(',');
  const accepted = offers.filter((offer) => !/q=0(\.0*)?\s*$/.test(offer)).map((offer) => offer.split(';')[0]?.trim());
  return (['br', 'gzip'] as const).find((encoding) => accepted.includes(encoding));
}

/** `brotli` is the text, if it is compressed already. */
export function staticFile(type: string, text: string, brotli?: Buffer) {
  const tag = `"${hash('sha256', text, 'base64url')}"`;
  const compressed: Partial<Record<Encoding, Promise<Buffer> | Buffer | undefined>> = { br: brotli };
  return async ({ headers }: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> => {
    // The tag is weak because all encodings share it.
    reply.header('etag', `W/${tag}`).header('cache-control', 'no-cache').header('vary', 'accept-encoding');
    if (headers['if-none-match']?.includes(tag)) return reply.status(304).send();
    reply.type(`${type}; charset=utf-8`);
    const encoding = chooseEncoding(headers['accept-encoding']);
    if (encoding === undefined) return reply.send(text);
    compressed[encoding] ??= compressors[encoding](text);
    const body = await compressed[encoding];
    return reply.header('content-encoding', encoding).send(body);
  };
}
