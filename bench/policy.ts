/**
 * What 50 transport rules and 10,000 entries in the sender lists cost a delivery. One cluster alternates between no
 * policy, a policy in which every rule is evaluated in vain, and one whose last rule tags each message.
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
  { FromScope: 'InOrganization', PrependSubject: '[External]' },
];
const ENTRIES = Array.from({ length: 2_500 }, (_, index) => [
  `sender${index}@spam.test`,
  `spam${index}.test`,
  `*.bulk${index}.test`,
  `198.18.${index >> 4}.${(index & 15) << 4}/29`,
]).flat();
const STAGES = ['none', 'no rule matches', 'every message is tagged'];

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
    const sums = STAGES.map((name, stage) => ({ name, stage, rate: 0, processorMs: 0 }));
    for (let round = 0; round < rounds; round++) {
      // Up and down again, so that no stage always meets the warmer server.
      const isUp = round % 2 === 0;
      for (const [index, sum] of (isUp ? sums : sums.toReversed()).entries()) {
        if (index > 0) await (sum.stage === (isUp ? 1 : 0) ? switchPolicy : switchTag)(run, isUp);
        const { failed, firstFailure, acknowledged, seconds, serverSeconds } = await new Load(task).result();
        if (failed > 0) throw new Error(firstFailure);
        sum.rate += acknowledged / seconds / rounds;
        sum.processorMs += (1_000 * serverSeconds) / acknowledged / rounds;
      }
    }
    printTable(
      `policy: LMTP, 5 KB, 16 connections, ${RULES.length} rules and ${whole(ENTRIES.length)} list entries`,
      ['policy', 'messages/s', 'CPU ms per message', 'rate with / without'],
      sums.map(({ name, rate, processorMs }) => [
        name,
        whole(rate),
        twoDecimals(processorMs),
        twoDecimals(rate / (sums[0]?.rate ?? 0)),
      ]),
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

function switchTag(run: Run, isOn: boolean): Promise<unknown> {
  const FromScope = isOn ? 'NotInOrganization' : 'InOrganization';
  return run('Set-TransportRule', { Identity: `rule${RULES.length - 1}`, FromScope });
}
