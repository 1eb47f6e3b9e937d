/**
 * What 50 transport rules and 10,000 entries in the sender lists cost a delivery. One cluster alternates between no
 * policy and the whole policy. Every rule is evaluated, and the last one tags each message.
 */
import { AdminClient, findCluster } from '../src/tools/shell/admin-client.ts';
import { DemoCluster } from './demo-cluster.ts';
import { Load } from './load.ts';
import type { PartOptions } from './part.ts';
import { printTable, twoDecimals, whole } from './table.ts';

type Run = (command: string, parameters: Record<string, unknown>) => Promise<unknown>;

const GROUP = 'board@example.test';
const CONDITIONS = [
  (word: string) => ({ SubjectContainsWords: [word, `${word} again`] }),
  (word: string) => ({ From: [`${word}@shop.test`] }),
  (word: string) => ({ SenderDomainIs: [`${word}.test`] }),
  (word: string) => ({ SentTo: [`${word}@shop.test`] }),
  (word: string) => ({ HeaderContainsMessageHeader: 'Received', HeaderContainsWords: [word] }),
  (word: string) => ({ AttachmentExtensionMatchesWords: ['exe', word] }),
  (word: string) => ({ SubjectMatchesPatterns: [`${word}-[0-9]+`] }),
  () => ({ SentToMemberOf: [GROUP] }),
  () => ({ MessageSizeOver: '20MB' }),
];
const RULES = [
  ...Array.from({ length: 49 }, (_, index) => ({
    ...CONDITIONS[index % CONDITIONS.length]?.(`nowhere${index}`),
    RejectMessageReasonText: 'Not wanted',
  })),
  { FromScope: 'NotInOrganization', PrependSubject: '[External]' },
];
const ENTRIES = Array.from({ length: 2_500 }, (_, index) => [
  `sender${index}@spam.test`,
  `spam${index}.test`,
  `*.bulk${index}.test`,
  `198.18.${index >> 4}.${(index & 15) << 4}/29`,
]).flat();
const TO_REACH = 0.9;

export async function benchPolicy({ folder, isQuick }: PartOptions): Promise<void> {
  const cluster = await DemoCluster.start(folder, 16);
  try {
    const { activeHost } = await cluster.settled();
    const client = new AdminClient(findCluster(cluster.folder));
    const run: Run = (command, parameters) => client.run({ command, parameters });
    const [member, ...recipients] = cluster.description.users.map(({ address }) => address);
    await run('New-DistributionGroup', { Identity: GROUP, Members: [member] });
    const place = { address: cluster.addressOf(activeHost), port: cluster.port('lmtp'), recipients };
    const task = { ...place, messageBytes: 5_000, connections: 16, rate: 0, warmUpMs: 5_000, measureMs: 5_000 };
    await new Load(task).result();
    const rounds = isQuick ? 1 : 4;
    const sums = [false, true].map((hasPolicy) => ({ hasPolicy, messages: 0, seconds: 0 }));
    for (let round = 0; round < rounds; round++) {
      // Without, with, with, without: neither side always meets the warmer server.
      for (const [index, sum] of (round % 2 === 0 ? sums : sums.toReversed()).entries()) {
        if (index === 1) await switchPolicy(run, sum.hasPolicy);
        const result = await new Load(task).result();
        if (result.failed > 0) throw new Error(result.firstFailure);
        sum.messages += result.acknowledged;
        sum.seconds += result.seconds;
      }
    }
    const [plain = 0, ruled = 0] = sums.map(({ messages, seconds }) => messages / seconds);
    printTable(
      `policy: LMTP, 5 KB, 16 connections, ${RULES.length} rules and ${whole(ENTRIES.length)} list entries`,
      ['messages/s', 'with the policy', 'with / without', 'to reach'],
      [[whole(plain), whole(ruled), twoDecimals(ruled / plain), TO_REACH]],
    );
  } finally {
    await cluster.stop();
  }
}

async function switchPolicy(run: Run, isOn: boolean): Promise<void> {
  await run('Set-SenderFilterConfig', { [isOn ? 'Block' : 'Remove']: ENTRIES.join('\n') });
  for (const [index, rule] of RULES.entries()) {
    if (isOn) await run('New-TransportRule', { Name: `rule${index}`, ...rule });
    else await run('Remove-TransportRule', { Identity: `rule${index}` });
  }
}
