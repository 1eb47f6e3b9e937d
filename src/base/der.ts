/** Reads the parts of a certificate that Node's X509Certificate does not show (X.690, RFC 5280 4.1). */

export interface DerElement {
  readonly tag: number;
  readonly content: Buffer;
  /** The whole encoded element, including its tag and length. */
  readonly bytes: Buffer;
}

const LONG_LENGTH = 0x80;
const MAX_LENGTH_BYTES = 3;
const EXTENSIONS_TAG = 0xa3;

/** The elements that follow each other in `bytes`, up to the first one that is malformed. */
export function elementsIn(bytes: Buffer | undefined): readonly DerElement[] {
  const elements: DerElement[] = [];
  for (let at = 0; bytes !== undefined && at + 2 <= bytes.length;) {
    const first = bytes.readUInt8(at + 1);
    const lengthBytes = first < LONG_LENGTH ? 0 : first - LONG_LENGTH;
    const start = at + 2 + lengthBytes;
    if (first === LONG_LENGTH || lengthBytes > MAX_LENGTH_BYTES || start > bytes.length) break;
    const end = start + (lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes));
    if (end > bytes.length) break;
    elements.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, end), bytes: bytes.subarray(at, end) });
    at = end;
  }
  return elements;
}

/** The fields of a certificate's signed part. */
export function certificateFields(certificate: Buffer): readonly DerElement[] {
  return membersOf(elementsIn(certificate)[0]?.content);
}

/** The members of an extension whose value is a sequence; none if it is absent. `oid` is encoded, in hex. */
export function extensionMembers(certificate: Buffer, oid: string): readonly DerElement[] {
  const extensions = membersOf(certificateFields(certificate).find(({ tag }) => tag === EXTENSIONS_TAG)?.content);
  const found = extensions
    .map(({ content }) => elementsIn(content))
    .find(([id]) => id?.content.toString('hex') === oid);
  return membersOf(found?.at(-1)?.content);
}

function membersOf(sequence: Buffer | undefined): readonly DerElement[] {
  return elementsIn(elementsIn(sequence)[0]?.content);
}
