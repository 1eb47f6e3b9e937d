/** Disturbances by Sieve scripts, transport rules and sender lists of the largest size. */
import { MAX_LIST_ENTRIES } from '../../src/mail/limits.ts';
import { sieveLimits } from '../../src/mail/sieve/limits.ts';
import { ruleLimits } from '../../src/mail/transport-rules/limits.ts';
import { LineSocket } from '../../tests/support/line-socket.ts';
import { mailOf, mailWithFields, mailWithParts } from './messages.ts';
import {
  ANSWER_TIMEOUT_MS,
  comes,
  type Disturbance,
  type Disturbances,
  literal,
  type Place,
  run,
  times,
  userWith,
} from './place.ts';

const SLOW = `require ["body", "regex"]; if body :regex "${'.?'.repeat(900)}#" { discard; }`;
const RULE = 'if size :under 1{stop;}';
const LONGEST = RULE.repeat((sieveLimits.scriptBytes - 100) / RULE.length);
const FILING = `require ["fileinto", "mailbox"]; ${times(sieveLimits.actions, (n) => `fileinto :create "F${n}";`).join('')}`;

export const rules: Disturbances = {
  'a Sieve script that uses all its time, on 8 mails': withScript(
    'slow',
    SLOW,
    comes(() => mailOf(100_000), 8),
  ),
  'a Sieve script reads a mail with 10,000 parts': withScript('parts', SLOW, comes(mailWithParts)),
  'a Sieve script files a mail into 32 new folders': withScript(
    'filing',
    FILING,
    comes(() => mailOf(100_000)),
  ),
  '1 MiB of Sieve scripts are stored and run': includesScripts,
  '20 ManageSieve sessions check a script of 256 KiB, and one sends 60 MB': checksScripts,
  '100 transport rules with 100,000 characters are stored and run': testsRules,
  'a disclaimer and 10 journal copies for a mail of 20 MB': rewritesMail,
  'a block list of 20,000 entries is stored and used': blocksSenders,
};

function withScript(name: string, Script: string, disturbance: Disturbance): Disturbance {
  return async (place, begin) => {
    const own = await userWith(place, name);
    await run(place, 'Set-SieveScript', { Identity: name, Mailbox: own.user, Script, Active: true });
    await disturbance(own, begin);
  };
}

async function includesScripts(place: Place, begin: () => void): Promise<void> {
  const own = await userWith(place, 'includes');
  const names = times(sieveLimits.allScriptsBytes / sieveLimits.scriptBytes, (number) => `part${number}`);
  const main = `require "include"; ${names.map((name) => `include "${name}";`).join('')}`;
  begin();
  for (const Identity of names) await run(place, 'Set-SieveScript', { Identity, Mailbox: own.user, Script: LONGEST });
  await run(place, 'Set-SieveScript', { Identity: 'main', Mailbox: own.user, Script: main, Active: true });
  await comes(() => mailOf(5_000))(own, () => undefined);
}

async function checksScripts({ address, ports, user, password }: Place, begin: () => void): Promise<void> {
  const ask = async (socket: LineSocket, command: string, expected = 'OK'): Promise<LineSocket> => {
    socket.write(command);
    let line = await socket.readLine();
    while (!/^(OK|NO|BYE)/.test(line)) line = await socket.readLine();
    if (!line.startsWith(expected)) throw new Error(`A command is answered with ${line}`);
    return socket;
  };
  const login = `AUTHENTICATE "PLAIN" "${Buffer.from(`\0${user}\0${password}`).toString('base64')}"\r\n`;
  const open = async () =>
    ask(await ask(await LineSocket.open(address, ports['sieve'] ?? 0, ANSWER_TIMEOUT_MS), ''), login);
  const [first, others] = [await open(), await Array.fromAsync({ length: 20 }, open)];
  begin();
  await Promise.all(others.map((socket) => ask(socket, `CHECKSCRIPT${literal(LONGEST)}\r\n`)));
  await ask(first, `PUTSCRIPT "large"${literal('#'.repeat(60_000_000))}\r\n`, 'NO (QUOTA/MAXSIZE)');
  for (const socket of [first, ...others]) socket.destroy();
}

async function testsRules(place: Place, begin: () => void): Promise<void> {
  const names = times(ruleLimits.rules, (number) => `rule${number}`);
  const mail = mailWithFields();
  begin();
  for (const [number, Name] of names.entries()) {
    const HeaderMatchesPatterns = times(ruleLimits.values, (value) =>
      `${number}.*${value}#`.padEnd(value < 20 ? 8 : 9, '#'),
    );
    await run(place, 'New-TransportRule', {
      Name,
      HeaderMatchesMessageHeader: 'X-Field',
      HeaderMatchesPatterns,
      PrependSubject: '[Found]',
    });
  }
  await comes(() => mail)(place, () => undefined);
  for (const Identity of names) await run(place, 'Remove-TransportRule', { Identity });
}

async function rewritesMail(place: Place, begin: () => void): Promise<void> {
  const BlindCopyTo: string[] = [];
  for (let number = 0; number < ruleLimits.copyTargets; number++)
    BlindCopyTo.push((await userWith(place, `journal${number}`)).user);
  const ApplyHtmlDisclaimerText = 'Be careful. '.repeat(ruleLimits.disclaimerCharacters / 12);
  await run(place, 'New-TransportRule', {
    Name: 'rewrite',
    SentTo: [place.user],
    BlindCopyTo,
    ApplyHtmlDisclaimerText,
  });
  await comes(() => mailOf(20_000_000))(place, begin);
  await run(place, 'Remove-TransportRule', { Identity: 'rewrite' });
}

async function blocksSenders(place: Place, begin: () => void): Promise<void> {
  const entries = times(MAX_LIST_ENTRIES / 2, (n) => `sender${n}@spam.test\n198.18.${n >> 6}.${(n & 63) << 2}/31`).join(
    '\n',
  );
  begin();
  await run(place, 'Set-SenderFilterConfig', { Block: entries });
  await comes(() => mailOf(5_000))(place, () => undefined);
  await run(place, 'Set-SenderFilterConfig', { Remove: entries });
}
