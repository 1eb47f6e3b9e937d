/** Wraps content as S/MIME's SignedData does, without a signer. */

const hex = (text: string): Buffer => Buffer.from(text, 'hex');

function definite(tag: number, ...parts: Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const length =
    content.length < 0x80 ? [content.length] : [0x83, ...hex(content.length.toString(16).padStart(6, '0'))];
  return Buffer.concat([Buffer.from([tag, ...length]), content]);
}

function indefinite(tag: number, ...parts: Buffer[]): Buffer {
  return Buffer.concat([Buffer.from([tag, 0x80]), ...parts, hex('0000')]);
}

/** With `chunkBytes` it has the streamed form, as from Outlook. */
export function opaqueSignature(content: Buffer, chunkBytes?: number): Buffer {
  const wrap = chunkBytes === undefined ? definite : indefinite;
  const chunks = (size: number) =>
    Array.from({ length: Math.ceil(content.length / size) }, (_, index) =>
      definite(0x04, content.subarray(index * size, (index + 1) * size)),
    );
  const octets = chunkBytes === undefined ? definite(0x04, content) : indefinite(0x24, ...chunks(chunkBytes));
  const encapsulated = wrap(0x30, hex('06092a864886f70d010701'), wrap(0xa0, octets));
  const signedData = wrap(0x30, hex('020101'), hex('310b300906052b0e03021a0500'), encapsulated, hex('3100'));
  return wrap(0x30, hex('06092a864886f70d010702'), wrap(0xa0, signedData));
}
