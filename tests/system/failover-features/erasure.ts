/** Erasure on real files: cut short by the kill, begun while a copy is down, and at the source of an earlier move. */

import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import { type Demo, NODES } from '../../support/demo.ts';
import { readMailbox } from '../../support/read-mail.ts';
import { SmtpClient } from '../../support/smtp-client.ts';
import { storedEvent } from '../../support/stored-event.ts';
import { waitFor } from '../../support/wait.ts';
import type { Feature } from './feature.ts';

/** Each is in its user's address, subjects, texts and event. */
const [EARLY, LATE, KEPT] = ['zqearlyzq', 'zqlatezq', 'zqkeptzq'];
const ZSTD_MAGIC = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);
const addressOf = (marker: string): string => `${marker}@example.test`;

/** Finds every zstd frame, whether or not anything refers to it. */
function* decompressedParts(bytes: Buffer): Iterable<Buffer> {
  for (let at = bytes.indexOf(ZSTD_MAGIC); at >= 0; at = bytes.indexOf(ZSTD_MAGIC, at + 1)) {
    try {
      yield zstdDecompressSync(bytes.subarray(at));
    } catch {
      yield Buffer.alloc(0); // Not a frame.
    }
  }
}

/** The kinds of files that hold the marker, in all copies of a host. The log is not wiped. */
function filesWith(demo: Demo, host: string, marker: string): readonly string[] {
  const cwd = join(demo.hostFolder(host), 'copies');
  const kinds = globSync('*/**', { cwd }).flatMap((name) => {
    const [path, kind = ''] = [join(cwd, name), name.split(/[/.]/)[1]];
    if (kind === 'log' || kind === 'quarantine' || !existsSync(path) || !statSync(path).isFile()) return [];
    const bytes = readFileSync(path);
    const isCompressed = [...decompressedParts(bytes)].some((part) => part.includes(marker));
    return [...(bytes.includes(marker) ? [kind] : []), ...(isCompressed ? [`compressed ${kind}`] : [])];
  });
  return [...new Set(kinds)];
}

/** It needs the storage group that the feature `rules` creates. */
export const erasure: Feature = async ({ t, demo }) => {
  const { address, ports } = demo.description;
  const client = new SmtpClient({ ...demo.description, port: ports.lmtp, protocol: 'lmtp' });
  t.after(() => client.close());
  const send = async (markers: readonly string[], word: string, lines: number) => {
    const text = `Subject: ${word}\r\n\r\n${`a line about ${word}\r\n`.repeat(lines)}`;
    const envelope = { sender: 'someone@elsewhere.test', recipients: markers.map(addressOf) };
    assert.deepEqual(new Set(await client.send(envelope, Buffer.from(text))), new Set(['acknowledged']));
  };
  for (const marker of [EARLY, LATE, KEPT]) {
    await demo.cmdlet('New-Mailbox', {
      Identity: addressOf(marker),
      Password: 'a-long-secret',
      StorageGroup: 'Second',
    });
    // Stored as it is, compressed, and in pieces.
    for (const lines of [1, 500, ...(marker === EARLY ? [50_000] : [])]) await send([marker], marker, lines);
    await storedEvent(demo, marker, { address: addressOf(marker), password: 'a-long-secret' }).put();
  }
  await send([EARLY, LATE, KEPT], 'everyone', 500);
  const isEverywhere = (marker: string) =>
    NODES.every((host) =>
      new Set(filesWith(demo, host, marker)).isSupersetOf(
        new Set(['packs', 'compressed packs', 'database', 'content-index']),
      ),
    );
  await waitFor('the scan finds the mail', async () => [EARLY, LATE].every(isEverywhere) || undefined);
  await demo.cmdlet('Move-Mailbox', { Identity: [addressOf(LATE)], TargetDatabase: 'First Storage Group' });
  await demo.cmdlet('Remove-Mailbox', { Identity: addressOf(LATE) });
  const erase = (marker: string) => demo.cmdlet('Remove-Mailbox', { Identity: addressOf(marker), Permanent: true });

  return {
    beforeKill: async () => void (await erase(EARLY)),
    afterFailover: async () => {
      const rows = await waitFor('both storage groups are online', () => erase(LATE));
      const absent = rows.filter(({ Location }) => Location === `Copy ${NODES[0]}`);
      assert.deepEqual(
        absent.map(({ Status }) => Status),
        ['Pending', 'Pending'],
      );
    },
    afterRestart: async () => {
      await waitFor('every copy has wiped its files', async () => {
        const rows = await demo.cmdlet('Get-MailboxErasure');
        return (rows.length >= 6 && rows.every(({ Status }) => Status === 'Erased')) || undefined;
      });
      for (const host of NODES)
        for (const marker of [EARLY, LATE]) assert.deepEqual(filesWith(demo, host, marker), [], `${marker} on ${host}`);
      assert.ok(isEverywhere(KEPT));
      const texts: string[] = [];
      const account = { address: addressOf(KEPT), password: 'a-long-secret' };
      await readMailbox({ address, port: ports.imap }, account, (bytes) => texts.push(bytes.toString()));
      assert.deepEqual(
        texts.map((text) => text.split('a line about').length - 1),
        [1, 500, 500],
      );
    },
  };
};
