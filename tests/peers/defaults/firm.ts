/**
 * The firm of story.ts: two nodes and a witness on their real ports, the DNS, and a customer's mail server. It needs
 * network and mount namespaces of its own. All clients are curl, which can choose the address that they come from.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { MailSink } from '../../../src/transport/testing/mail-sink.ts';
import { Daemon, LOOPBACK, type Owner } from '../../support/daemon.ts';
import { NameServer } from '../../support/name-server.ts';
import { HOLDFAST, runHoldfast, runProgram } from '../../support/program.ts';
import { waitFor } from '../../support/wait.ts';

export const AT = {
  node1: '192.0.2.11',
  node2: '192.0.2.12',
  witness: '192.0.2.10',
  office: '198.51.100.1',
  stranger: '198.51.100.7',
  guesser: '198.51.100.8',
  router: '10.0.0.1',
  bank: '203.0.113.5',
  far: '203.0.113.9',
};
export const PASSWORD = 'a mailbox password';
export const POSTMASTER = 'anna@example.test';

const RUNS = /It runs until this command is stopped/;
const ZONES = {
  'bank.test': `@ TXT "v=spf1 ip4:${AT.bank} -all"\n_dmarc TXT "v=DMARC1; p=reject"`,
  'far.test': `@ MX 10 mx\nmx A ${AT.far}`,
};

export class Firm {
  /** The mail server of far.test. */
  readonly far = new MailSink();
  readonly node2: Daemon;
  readonly #node1: Daemon;

  private constructor(t: Owner) {
    [this.#node1, this.node2] = [new Daemon(t, LOOPBACK), new Daemon(t, LOOPBACK)];
  }

  /** Follows steps 2 to 4 of docs/guide/setup.md. A long takeover time keeps a busy machine from failing over. */
  static async setUp(t: Owner): Promise<Firm> {
    const [firm, dns, witness] = [new Firm(t), new NameServer(t, LOOPBACK, 53), new Daemon(t, LOOPBACK)];
    execFileSync('ip', ['link', 'set', 'lo', 'up']);
    for (const address of Object.values(AT)) execFileSync('ip', ['address', 'add', address, 'dev', 'lo']);
    execFileSync('mount', ['--bind', dns.write('resolv.conf', 'nameserver 127.0.0.1\n'), '/etc/resolv.conf']);
    await dns.serve(ZONES);
    await firm.far.start(AT.far, 25);
    t.after(() => firm.far.stop());
    const options = `--domain example.test --admin anna --host node1 --address ${AT.node1} --takeover-time 20s`;
    await startHost(firm.#node1, `setup ${options}`);
    const [forWitness, forNode] = firm.#node1.output.match(/join \w{20,}/g) ?? [];
    await startHost(witness, `${forWitness} --name witness --address ${AT.witness}`);
    await startHost(firm.node2, `${forNode} --name node2 --address ${AT.node2}`);
    const records = await firm.run('Get-DnsRecord', 'example.test', '-ZoneFile');
    await dns.serve({ ...ZONES, 'example.test': records });
    return firm;
  }

  /** An administrator's command. Rejects if it fails. */
  async run(...words: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runHoldfast([...words, '--data', join(this.#node1.folder, 'data')]);
    assert.equal(code, 0, stdout.toString() + stderr);
    return stdout.toString();
  }

  async newUser(name: string): Promise<User> {
    await this.run('New-Mailbox', `${name}@example.test`, '-Password', PASSWORD);
    return new User(`${name}@example.test`);
  }

  /** The subjects that far.test has received. */
  sentOut(): string[] {
    return this.far.accepted.map(({ text }) => /^Subject: (.*)/m.exec(text)?.[1] ?? '');
  }
}

function startHost(daemon: Daemon, line: string): Promise<void> {
  const passwords = daemon.write('passwords', `a console password\n${PASSWORD}\n`);
  return daemon.start(['sh', '-c', `exec "$0" ${line} --data ${daemon.folder}/data <${passwords}`, HOLDFAST], RUNS);
}

/** Rejects if the request is refused. */
export async function curl(from: string, words: readonly string[], input = ''): Promise<string> {
  const always = ['--silent', '--show-error', '--fail-with-body', '--insecure', '--noproxy', '*', '--interface', from];
  const { code, stdout, stderr } = await runProgram('curl', [...always, ...words], { input });
  assert.equal(code, 0, stderr + stdout.toString());
  return stdout.toString();
}

export interface Letter {
  readonly from: string;
  readonly to: string;
  readonly subject: string;
  /** Further header fields, each with its line end. */
  readonly fields?: string;
  readonly body?: string;
}

export function send(client: string, letter: Letter, server = [`smtp://${AT.node1}/client.test`]): Promise<string> {
  const { from, to, subject, fields = '', body = 'hello\r\n' } = letter;
  const message = `${fields}From: ${from}\r\nTo: ${to}\r\nSubject: ${subject}\r\n\r\n${body}`;
  return curl(client, [...server, '--mail-from', from, '--mail-rcpt', to, '--upload-file', '-'], message);
}

export class User {
  readonly address: string;
  readonly #login: readonly string[];
  readonly #password: string;
  readonly #client: string;

  constructor(address: string, password = PASSWORD, client = AT.office) {
    this.address = address;
    this.#login = ['--user', `${address}:${password}`];
    this.#password = password;
    this.#client = client;
  }

  imap(folder: string, command: string): Promise<string> {
    return curl(this.#client, [...this.#login, `imaps://${AT.node1}/${folder}`, '--request', command]);
  }

  canLogIn(): Promise<boolean> {
    return this.imap('', 'NOOP').then(
      () => true,
      () => false,
    );
  }

  /** Waits for the message with this subject, and returns its folder. */
  folderOf(subject: string): Promise<string> {
    return waitFor(`"${subject}" arrives`, async () => {
      for (const folder of ['INBOX', 'Junk'])
        if (/SEARCH \d/.test(await this.imap(folder, `SEARCH SUBJECT "${subject}"`))) return folder;
      return undefined;
    });
  }

  submit(to: string, subject: string): Promise<string> {
    return send(this.#client, { from: this.address, to, subject }, [...this.#login, `smtps://${AT.node1}`]);
  }

  https(method: string, path: string, body?: string, type = 'application/json', login = this.#login): Promise<string> {
    const content = body === undefined ? [] : ['--header', `Content-Type: ${type}`, '--data-binary', '@-'];
    return curl(this.#client, [...login, `https://${AT.node1}${path}`, '--request', method, ...content], body);
  }

  /** The members of a DAV collection, as XML. */
  list(path: string): Promise<string> {
    return this.https('PROPFIND', path, undefined, '', [...this.#login, '--header', 'Depth: 1']);
  }

  /** Logs in to the webmail. */
  async session() {
    const given = JSON.stringify({ name: this.address, password: this.#password });
    const { session } = JSON.parse(await this.https('POST', '/my/log-in', given, undefined, []));
    const bearer = ['--header', `Authorization: Bearer ${session}`];
    return {
      action: async (name: string, input: object = {}) =>
        JSON.parse(await this.https('POST', `/my/${name}`, JSON.stringify(input), undefined, bearer)),
      exportContacts: () => this.https('GET', '/transfer/export?kind=addressBook&name=default', undefined, '', bearer),
      importContacts: (file: string) =>
        this.https('POST', '/transfer/import?kind=addressBook&name=default', file, 'application/octet-stream', bearer),
    };
  }

  /** Returns the arguments of each call's response. */
  async jmap(...calls: readonly (readonly [string, object])[]) {
    const { capabilities, primaryAccounts, apiUrl } = JSON.parse(await this.https('GET', '/.well-known/jmap'));
    const accountId = primaryAccounts['urn:ietf:params:jmap:mail'];
    const methodCalls = calls.map(([name, args], id) => [name, { accountId, ...args }, `${id}`]);
    const request = JSON.stringify({ using: Object.keys(capabilities), methodCalls });
    const { methodResponses } = JSON.parse(await this.https('POST', new URL(apiUrl).pathname, request));
    return methodResponses.map(([, args]: readonly [string, object]) => args);
  }
}
