/**
 * The disk space that real mail takes in one copy. The SpamAssassin corpus is delivered by LMTP, and the files are
 * measured when the content index is complete and the cluster has stopped.
 */
import { relative } from 'node:path';
import SMTPConnection from 'nodemailer/lib/smtp-connection';
import { findCorpus, readMessage } from '../src/tools/demo/corpus.ts';
import { bytesOf, filesOf } from './copy-files.ts';
import { DemoCluster } from './demo-cluster.ts';
import { indexed } from './indexed.ts';
import type { Figures, PartOptions } from './part.ts';
import { oneDecimal, printTable, twoDecimals, whole } from './table.ts';

const USERS = 10;
/** `--quick` delivers every tenth message. */
const QUICK_STEP = 10;
const MB = 1e6;

/** By path in the copy's folder. The log is shown apart, because its size does not grow with the stored mail. */
const KINDS: Readonly<Record<string, RegExp>> = {
  packs: /^packs\//,
  database: /^database\.sqlite/,
  'content index': /^content-index\.sqlite/,
  'total without the log': /^(?!log\/)/,
  log: /^log\//,
};

export async function benchDisk(options: PartOptions): Promise<Figures> {
  const paths = findCorpus().files.filter((_, index) => !options.isQuick || index % QUICK_STEP === 0);
  const messages = paths.map(readMessage);
  const mailBytes = messages.reduce((sum, message) => sum + message.length, 0);
  const cluster = await DemoCluster.start(options, USERS);
  try {
    const root = cluster.copyFolder((await cluster.settled()).activeHost);
    const { users } = cluster.description;
    const shareOf = (user: number) => messages.filter((_, index) => index % users.length === user);
    await Promise.all(users.map(({ address }, user) => deliver(cluster, address, shareOf(user))));
    await indexed(cluster);
    await cluster.halt();
    const sizes = Object.entries(KINDS).map(([kind, pattern]) => ({
      kind,
      bytes: bytesOf(filesOf(root).filter((path) => pattern.test(relative(root, path)))),
    }));
    printTable(
      `disk: one copy of ${whole(messages.length)} messages with ${oneDecimal(mailBytes / MB)} MB`,
      ['files', 'MB', 'bytes per byte of mail'],
      sizes.map(({ kind, bytes }) => [kind, oneDecimal(bytes / MB), twoDecimals(bytes / mailBytes)]),
    );
    return Object.fromEntries([
      ...sizes.map(({ kind, bytes }) => [`${kind}, bytes per byte of mail`, bytes / mailBytes] as const),
      ...sizes.map(({ kind, bytes }) => [`${kind}, MB`, bytes / MB] as const),
    ]);
  } finally {
    await cluster.stop();
  }
}

/** Rejects at the first message that is not accepted: the figures would count bytes that were never stored. */
async function deliver(cluster: DemoCluster, recipient: string, messages: readonly Buffer[]): Promise<void> {
  const place = { host: cluster.description.address, port: cluster.port('lmtp') };
  const connection = new SMTPConnection({ ...place, name: 'corpus.example.org', lmtp: true, ignoreTLS: true });
  const envelope = { from: 'corpus@example.org', to: [recipient], use8BitMime: true };
  try {
    await new Promise<void>((resolve, reject) => {
      connection.on('error', reject);
      connection.connect((error) => (error ? reject(error) : resolve()));
    });
    for (const message of messages) {
      await new Promise<void>((resolve, reject) => {
        connection.send({ ...envelope }, message, (error, result) => {
          if (error || result.rejected.length > 0) reject(error ?? new Error(`LMTP refused: ${result.response}`));
          else resolve();
        });
      });
    }
  } finally {
    connection.close();
  }
}
