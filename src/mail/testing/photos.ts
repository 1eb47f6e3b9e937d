/** Photos for tests. */

/** The headers of a JPEG file, padded with `serial`, in Base64. */
export function photoOf(serial: number, sizeBytes = 20_000, pixels = 96): string {
  const bytes = Buffer.alloc(sizeBytes, `photo ${serial} `);
  bytes.write('ffd8ffe000040000ffc0001108', 'hex');
  for (const at of [13, 15]) bytes.writeUInt16BE(pixels, at);
  return bytes.toString('base64');
}
