/** Splits RTF into groups, control words and text, in one pass (RTF 1.9.1, "Basic Entities"). */

export interface RtfListener {
  open(): void;
  /** Returns false to stop reading. */
  close(): boolean;
  /** A control word, or a control symbol such as `*`. */
  control(name: string, parameter: number | undefined): void;
  /** One byte of text, written as itself or escaped. */
  byte(value: number): void;
  binary(data: Buffer): void;
}

const [LF, CR, SPACE, QUOTE, MINUS, BACKSLASH, OPEN, CLOSE] = [0x0a, 0x0d, 0x20, 0x27, 0x2d, 0x5c, 0x7b, 0x7d];
const MAX_PARAMETER = 2 ** 31;

export function readRtfTokens(rtf: Buffer, listener: RtfListener): void {
  for (let at = 0; at < rtf.length;) {
    const byte = rtf[at++] as number;
    if (byte === BACKSLASH) at = isLetter(rtf[at]) ? readWord(rtf, at, listener) : readSymbol(rtf, at, listener);
    else if (byte === OPEN) listener.open();
    else if (byte === CLOSE) {
      if (!listener.close()) return;
    } else if (byte !== CR && byte !== LF && byte !== 0) listener.byte(byte);
  }
}

/** Returns the position after the word. */
function readWord(rtf: Buffer, start: number, listener: RtfListener): number {
  let at = start;
  let name = '';
  while (isLetter(rtf[at]) && name.length < 32) name += String.fromCharCode(rtf[at++] as number);
  const isNegative = rtf[at] === MINUS && isDigit(rtf[at + 1]);
  if (isNegative) at++;
  let parameter: number | undefined;
  while (isDigit(rtf[at])) parameter = Math.min((parameter ?? 0) * 10 + (rtf[at++] as number) - 0x30, MAX_PARAMETER);
  if (rtf[at] === SPACE) at++;
  if (name === 'bin') {
    const end = isNegative ? at : at + (parameter ?? 0);
    listener.binary(rtf.subarray(at, end));
    return end;
  }
  listener.control(name, isNegative ? -(parameter ?? 0) : parameter);
  return at;
}

function readSymbol(rtf: Buffer, at: number, listener: RtfListener): number {
  const symbol = rtf[at] ?? 0;
  if (symbol === QUOTE) {
    const [high, low] = [hexValue(rtf[at + 1]), hexValue(rtf[at + 2])];
    if (high < 0 || low < 0) return at + 1;
    listener.byte(high * 16 + low);
    return at + 3;
  }
  if (symbol === BACKSLASH || symbol === OPEN || symbol === CLOSE) listener.byte(symbol);
  else listener.control(symbol === CR || symbol === LF ? 'par' : String.fromCharCode(symbol), undefined);
  return at + 1;
}

function isLetter(byte = 0): boolean {
  return (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x7a;
}

function isDigit(byte = 0): boolean {
  return byte >= 0x30 && byte <= 0x39;
}

/** -1 for any other character. */
export function hexValue(byte = 0): number {
  if (isDigit(byte)) return byte - 0x30;
  return (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x66 ? (byte | 0x20) - 0x57 : -1;
}
