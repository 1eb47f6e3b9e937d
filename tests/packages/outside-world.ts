/**
 * One machine that stands for the internet: DNS, a certificate authority, the mail server of `other.test` with rspamd
 * as its judge, and a user with curl. It knows the cluster only by its DNS names, and trusts only that authority.
 */
import assert from 'node:assert/strict';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Daemon, LOOPBACK, type Place } from '../support/daemon.ts';
import { NameServer } from '../support/name-server.ts';
import { Pebble } from '../support/pebble.ts';
import { type PostfixRelay, startPostfix } from '../support/postfix.ts';
import { runProgram } from '../support/program.ts';
import { waitFor } from '../support/wait.ts';

export const OUTSIDE = '192.0.2.99';
export const STRANGER = 'bob@other.test';

const OWN_RECORDS = `other.test. 60 IN MX 10 mx.other.test.\nmx.other.test. 60 IN A ${OUTSIDE}\n`;
const WITH_RESOLVER = 'mount --bind "$0" /etc/resolv.conf && exec "$@"';

export class OutsideWorld {
  readonly pebble: Pebble;
  /** The file with the root of the authority. */
  root = '';
  readonly #place: Place;
  readonly #files: Daemon;
  readonly #dns: NameServer;
  readonly #rspamd: Daemon;
  #postfix: PostfixRelay | undefined;

  /** `network`: its namespace. */
  constructor(t: TestContext, network: string) {
    t.after(() => this.#postfix?.stop());
    this.#files = new Daemon(t, LOOPBACK);
    const resolver = this.#files.write('resolv.conf', `nameserver ${OUTSIDE}\n`);
    this.#place = { address: OUTSIDE, within: ['ip', 'netns', 'exec', network, 'sh', '-c', WITH_RESOLVER, resolver] };
    this.#dns = new NameServer(t, this.#place, 53);
    const ports = { acme: 443, management: 15_000 };
    this.pebble = new Pebble(t, { place: this.#place, ports, dnsServer: this.#dns.address });
    this.#rspamd = new Daemon(t, this.#place);
  }

  async start(): Promise<void> {
    await this.#dns.serve({ '.': OWN_RECORDS });
    this.root = await this.pebble.begin(80);
    const { folder } = this.#files;
    mkdirSync(join(folder, 'mail'));
    chmodSync(join(folder, 'mail'), 0o777);
    const own = { myhostname: 'mx.other.test', inet_interfaces: OUTSIDE, mynetworks: OUTSIDE, relayhost: '' };
    const sending = { smtp_tls_security_level: 'verify', smtp_tls_CAfile: this.root, smtp_tls_loglevel: '1' };
    const receiving = {
      smtpd_relay_restrictions: 'permit_mynetworks, reject_unauth_destination',
      smtpd_recipient_restrictions: 'permit_mynetworks, reject_unknown_client_hostname, reject_unknown_helo_hostname',
      smtpd_tls_security_level: 'may',
      smtpd_tls_cert_file: this.pebble.ownCertificate,
      smtpd_tls_key_file: join(this.pebble.folder, 'own.key'),
      virtual_mailbox_domains: 'other.test',
      virtual_mailbox_base: folder,
      virtual_mailbox_maps: 'static:mail/',
      virtual_uid_maps: 'static:65534',
      virtual_gid_maps: 'static:65534',
    };
    const retrying = { minimal_backoff_time: '1s', maximal_backoff_time: '2s', queue_run_delay: '1s' };
    this.#postfix = await startPostfix(folder, 0, { ...own, ...sending, ...receiving, ...retrying }, this.#place);
  }

  get postfixLog(): string {
    return this.#postfix?.log() ?? '';
  }

  async publish(domain: string, zone: string, pointers: string): Promise<void> {
    await this.#dns.serve({ '.': OWN_RECORDS + pointers, [domain]: zone });
  }

  async #run(words: readonly string[], input = ''): Promise<string> {
    const { code, stdout, stderr } = await runProgram('env', [...this.#place.within, ...words], { input });
    assert.equal(code, 0, `${words.join(' ')}: ${stderr}`);
    return stdout.toString();
  }

  curl(words: readonly string[], input = ''): Promise<string> {
    return this.#run(['curl', '-sSf', '--noproxy', '*', '--cacert', this.root, ...words], input);
  }

  /** The message with this subject that Postfix has delivered. */
  delivered(subject: string): Promise<string> {
    const folder = join(this.#files.folder, 'mail/new');
    return waitFor(`"${subject}" is delivered`, async () => {
      const texts = existsSync(folder)
        ? readdirSync(folder).map((name) => readFileSync(join(folder, name), 'utf8'))
        : [];
      return texts.find((text) => text.includes(`Subject: ${subject}\n`)) ?? assert.fail(this.postfixLog);
    });
  }

  /** rspamd's symbols for a message, by the envelope that Postfix has noted in it. */
  async verdictsOn(message: string): Promise<readonly string[]> {
    if (this.#rspamd.output === '') await this.#startRspamd();
    const [, from] = /^Return-Path: <(.*)>/m.exec(message) ?? [];
    const [, helo, ip] = /^Received: from (\S+) \(\S+ \[([\d.]+)\]\)/m.exec(message) ?? [];
    const envelope = [`From: ${from}`, `Helo: ${helo}`, `IP: ${ip}`].flatMap((header) => ['-H', header]);
    const answer = await this.curl([...envelope, '--data-binary', '@-', 'http://127.0.0.1:11333/checkv2'], message);
    return Object.keys(JSON.parse(answer).symbols).sort();
  }

  async #startRspamd(): Promise<void> {
    const { folder } = this.#rspamd;
    const configuration = `
options {
  pidfile = "${folder}/pid"; tempdir = "${folder}"; url_tld = "${this.#rspamd.write('tld.dat', 'org\ntest\n')}";
  filters = "dkim"; disable_hyperscan = true; dns { nameserver = ["${OUTSIDE}"]; timeout = 10s; }
}
lang_detection { languages = "${folder}/no-languages"; }
logging { type = "console"; level = "info"; }
modules { path = "$PLUGINSDIR/spf.lua"; path = "$PLUGINSDIR/dmarc.lua"; }
actions { reject = 15; }
spf {} dkim {} dmarc {}
worker "normal" { bind_socket = "127.0.0.1:11333"; count = 1; task_timeout = 60s; }
`;
    const folders = ['DBDIR', 'RUNDIR', 'LOGDIR', 'LOCAL_CONFDIR'].map((name) => `--var=${name}=${folder}`);
    const file = this.#rspamd.write('rspamd.conf', configuration);
    await this.#rspamd.start(['/usr/bin/rspamd', '--no-fork', '--insecure', '-c', file, ...folders], /starting normal/);
  }
}
