/**
 * Decodes ISO-2022-KR (RFC 1557) and HZ (RFC 1843), which iconv-lite lacks, and repairs ISO-2022-JP. All are ASCII with
 * delimited runs of two-byte characters. With the high bit set, a run of the first two is EUC-KR or GBK.
 */
import iconv from 'iconv-lite';
import { asBuffer } from '../../../base/bytes.ts';

const ESCAPE = 0x1b;
const SHIFT_OUT = 0x0e;
const SHIFT_IN = 0x0f;
const TILDE = 0x7e;
const LF = 0x0a;
/** The length of ESC $ ) C, which appears once at the start and designates the charset of the runs. */
const DESIGNATION_BYTES = 4;

const ESC = String.fromCharCode(ESCAPE);
const OPEN_RUN = new RegExp(`${ESC}\\$[@B][^${ESC}\\r\\n]*(?=[\\r\\n])`, 'g');

/** Ends each run of ISO-2022-JP with its line (RFC 1468). Some senders do not, which garbles the next lines. */
export function withClosedRuns(bytes: Uint8Array): Uint8Array {
  return Buffer.from(asBuffer(bytes).toString('latin1').replace(OPEN_RUN, `$&${ESC}(B`), 'latin1');
}

export function decodeIso2022Kr(bytes: Uint8Array): string {
  const output = new Uint8Array(bytes.length);
  let length = 0;
  let highBit = 0;
  for (let index = 0; index < bytes.length; index++) {
    const byte = bytes[index] as number;
    if (byte === SHIFT_OUT) highBit = 0x80;
    else if (byte === SHIFT_IN) highBit = 0;
    else if (byte === ESCAPE) index += DESIGNATION_BYTES - 1;
    else output[length++] = byte > 0x20 ? byte | highBit : byte;
  }
  return iconv.decode(output.subarray(0, length), 'euc-kr');
}

export function decodeHz(bytes: Uint8Array): string {
  const output = new Uint8Array(bytes.length);
  let length = 0;
  let highBit = 0;
  for (let index = 0; index < bytes.length; index++) {
    const byte = bytes[index] as number;
    const next = byte === TILDE ? HZ_MARKS.get(bytes[index + 1] as number) : undefined;
    // A run ends with its line, at the latest.
    if (byte === LF) highBit = 0;
    if (next === undefined) output[length++] = byte > 0x20 ? byte | highBit : byte;
    else {
      index += 1;
      if (next === 'tilde') output[length++] = TILDE;
      else highBit = next;
    }
  }
  return iconv.decode(output.subarray(0, length), 'gbk');
}

/** The bytes that may follow a tilde: `{` and `}` around a run, a literal tilde, and a soft line break. */
const HZ_MARKS = new Map<number, number | 'tilde'>([
  [0x7b, 0x80],
  [0x7d, 0],
  [TILDE, 'tilde'],
  [LF, 0],
]);
