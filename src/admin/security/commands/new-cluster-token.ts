/**
 * New-ClusterToken: prints the command that joins another machine. The CA must sign that machine's certificate, but its
 * key is kept off the machines. So the key is needed here briefly, and is stored encrypted with the token.
 */

import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { Problem } from '../../../base/problem.ts';
import { MINUTE_MS } from '../../../base/units.ts';
import { refuseDuringReplacement } from '../../../cluster/credentials/replacement.ts';
import { addJoinRecord, MAX_JOIN_RECORDS } from '../../../cluster/join/join-records.ts';
import { JOIN_SECRET_BYTES, printJoinToken } from '../../../cluster/join/join-token.ts';
import { replaceableNode, rolesOfNode, tasksOutside } from '../../cluster/node-replacement.ts';
import { declareCommand } from '../../command.ts';
import type { AdminContext, ConfiguredHost } from '../../context.ts';
import { sameName } from '../../objects.ts';
import { parseDuration } from '../../parameters/quantities.ts';
import { flag, lineOfText, name, nameOfHost } from '../../parameters/schemas.ts';
import { authorityFor, authorityKeyParameter } from '../authority-key.ts';
import { tokenColumns, tokenRow } from '../cluster-tokens.ts';
import { authorityMark, joinTokenId, sealAuthority } from '../sealed-authority.ts';

const CANNOT = 'Cannot create a token';
const MOST_MS = 60 * MINUTE_MS;

export const newClusterToken = declareCommand({
  name: 'New-ClusterToken',
  synopsis: 'Prints a command that joins another machine to the cluster as a node or witness.',
  description:
    "Run the printed command on the new machine, where Holdfast is installed. The token is valid for one machine and one hour. The cluster's CA key signs the new machine's certificate: pass it with -AuthorityKey, unless the folder ca is in or beside the data folder of the host that runs this command. With -Replace, the machine gets the roles, vote and copies of that node, which is evicted once they are in sync. The witness log keeps counting meanwhile, and the command lists what must be redone outside the cluster. Only a hash of the token is stored, and the key encrypted with the token.",
  parameters: () =>
    z.strictObject({
      Identity: nameOfHost("The name for the new machine. Default: the machine's own choice.").optional(),
      Witness: flag('The machine joins as the witness instead of as a node, replacing any other witness.'),
      WithCopies: flag(
        'The node also gets a copy of every storage group, an administrator certificate and the CA key, and runs Test-Failover.',
      ),
      Replace: name(
        'The node whose place the machine takes, as with -WithCopies. That node may be running, dead or evicted.',
      ).optional(),
      ExpiresAfter: lineOfText(40)
        .refine((text) => isLifetime(parseDuration(text, MINUTE_MS)), 'a time of up to one hour, such as 10m')
        .default('1h')
        .describe('How long it is valid, at most an hour.'),
      AuthorityKey: authorityKeyParameter(),
    }),
  permission: 'Server Administrator',
  change: {
    asks: false,
    describe: ({ Identity: identity, Replace: old }) =>
      `Create a token for ${identity ?? 'a machine'} to ${old === undefined ? 'join the cluster' : `replace ${old}`}`,
  },
  columns: [
    { name: 'Command', type: 'text', description: 'The command to run on the new machine.' },
    ...tokenColumns,
    { name: 'ToDo', type: 'list', description: 'With -Replace: what must be redone outside the cluster.' },
  ],
  table: ['Command'],
  examples: [
    { line: 'New-ClusterToken', what: 'Prints the join command for the next machine.' },
    { line: 'New-ClusterToken -Replace mbx01-node2', what: 'For the machine that replaces this node.' },
    {
      line: 'New-ClusterToken mbx01-node3 -AuthorityKey ~/corp/ca/key.pem',
      what: 'For a machine of this name, signed with a key stored elsewhere.',
    },
  ],
  handler: async (context, { Identity: identity, ExpiresAfter: lifetime, AuthorityKey: given, ...wish }) => {
    refuseDuringReplacement(await context.register(), CANNOT);
    const kind = kindOf(wish);
    const replaces = wish.Replace === undefined ? undefined : await replaceableNode(context, wish.Replace);
    if (identity !== undefined) refuseKnown(context, identity, replaces);
    const { certificate, key } = authorityFor(context, given, CANNOT);
    const roles = rolesOfNode(context, replaces);
    const secret = randomBytes(JOIN_SECRET_BYTES);
    const madeMs = Date.now();
    const record = {
      madeMs,
      expiresMs: madeMs + (parseDuration(lifetime, MINUTE_MS) ?? MOST_MS),
      authority: sealAuthority(secret, key),
      ...(identity === undefined ? {} : { host: identity }),
      ...(kind && { kind }),
      ...(replaces && { replaces }),
      ...(roles && { roles }),
    };
    const id = joinTokenId(secret);
    const isNoted = await context.changeRegister((document) => addJoinRecord(document, id, record));
    if (!isNoted) throw tooMany();
    const token = printJoinToken({ authority: authorityMark(certificate), secret, places: placesToAsk(context) });
    const tasks = replaces === undefined ? [] : await tasksOutside(context, replaces);
    for (const task of tasks) context.reportProgress(`To do: ${task}`);
    return [{ Command: `holdfast join ${token}`, ...tokenRow(id, record), ToDo: tasks }];
  },
});

/** Problem('ParameterInvalid') */
function kindOf(wish: { Witness: boolean; WithCopies: boolean; Replace?: string | undefined }) {
  const hasCopies = wish.WithCopies || wish.Replace !== undefined;
  if (!wish.Witness && !hasCopies) return undefined;
  if (wish.Witness && hasCopies)
    throw new Problem('ParameterInvalid', `${CANNOT}: a witness has no copies. Omit -WithCopies and -Replace.`);
  return wish.Witness ? ('witness' as const) : ('with-copies' as const);
}

function isLifetime(durationMs: number | undefined): boolean {
  return durationMs !== undefined && durationMs > 0 && durationMs <= MOST_MS;
}

/** Problem('NodeExists') */
function refuseKnown({ configuration }: AdminContext, identity: string, replaced: string | undefined): void {
  const known = sameName(
    configuration.hosts.map((host) => host.name),
    identity,
  );
  if (known === undefined || known === replaced) return;
  throw new Problem(
    'NodeExists',
    `Cannot create a token for ${identity}: a host has this name. Choose another name. If that host is lost, add -Replace ${known} for a node, or evict any other host first with Remove-ClusterNode.`,
  );
}

/**
 * Nodes come first, because they have a route to each network of a node. A pure witness is left out, since it runs no
 * commands.
 */
function placesToAsk({ configuration }: AdminContext): readonly { address: string; port: number }[] {
  const isNode = ({ roles }: ConfiguredHost): boolean => roles.includes('mailbox');
  const others = configuration.hosts.filter(
    (host) => !isNode(host) && host.roles.some((role) => role === 'hub' || role === 'access'),
  );
  return [...configuration.hosts.filter(isNode), ...others].map(({ address, clusterPort }) => {
    return { address, port: clusterPort };
  });
}

function tooMany(): Problem {
  return new Problem(
    'TooManyTokens',
    `Cannot create a token: there are ${MAX_JOIN_RECORDS} already. Remove one with Remove-ClusterToken, or wait for an hour.`,
  );
}
