/** Text for test messages that must still fill logs, packs and disks once they are compressed. */
import { SeededRandom } from '../../base/random.ts';

/** Base64 of random bytes, which is stored as it is. The same seed gives the same text. */
export function denseText(seed: number, length: number): string {
  return new SeededRandom(seed).bytes(length).toString('base64').slice(0, length);
}

/** Hexadecimal digits, which are compressed to about half. */
export function halvingText(seed: number, length: number): string {
  return new SeededRandom(seed).bytes(length).toString('hex').slice(0, length);
}

/** In lines of 76 characters, each ending in CR LF. */
export function inLines(text: string): string {
  return text.replace(/.{1,76}/g, '$&\r\n');
}
