/**
 * OpenLDAP as an organisation has it, private to one test: its own folder, on loopback only, with a certificate of an
 * authority of its own. It can be stopped and started again, and hang (SIGSTOP).
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAuthority, issueCertificate } from '../../src/platform/certificates/certificates.ts';
import { freePort } from './free-ports.ts';
import { runProgram } from './program.ts';
import { suspend } from './suspend.ts';
import { waitFor } from './wait.ts';

export const BASE_DN = 'dc=example,dc=test';
export const READER = { user: `cn=reader,${BASE_DN}`, password: 'reader secret' };

const SCHEMAS = ['core', 'cosine', 'inetorgperson', 'misc', 'nis'];

export interface Entry {
  /** Below the base, as `uid=anna`. */
  readonly name: string;
  readonly values: Readonly<Record<string, string | readonly string[]>>;
}

export class DirectoryServer {
  readonly folder: string;
  readonly port: number;
  readonly tlsPort: number;
  readonly authority: string;
  #process: ChildProcess | undefined;

  private constructor(place: Pick<DirectoryServer, 'folder' | 'port' | 'tlsPort' | 'authority'>) {
    this.folder = place.folder;
    this.port = place.port;
    this.tlsPort = place.tlsPort;
    this.authority = place.authority;
  }

  static async start(entries: readonly Entry[]): Promise<DirectoryServer> {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-directory-'));
    const authority = await createAuthority('directory', 'directory', Date.now());
    const names = { name: 'localhost', role: 'clients', alternativeNames: ['127.0.0.1'] } as const;
    const { certificate, key } = await issueCertificate(authority, names, Date.now());
    const [port, tlsPort] = [await freePort(), await freePort()];
    const server = new DirectoryServer({ folder, port, tlsPort, authority: authority.certificate });
    mkdirSync(join(folder, 'data'));
    writeFileSync(join(folder, 'ca.pem'), authority.certificate);
    writeFileSync(join(folder, 'cert.pem'), certificate);
    writeFileSync(join(folder, 'key.pem'), key, { mode: 0o600 });
    writeFileSync(join(folder, 'slapd.conf'), configurationIn(folder));
    writeFileSync(join(folder, 'entries.ldif'), entries.map(ldifOf).join('\n'));
    const { code, stderr } = await runProgram('/usr/sbin/slapadd', [
      '-q',
      '-f',
      join(folder, 'slapd.conf'),
      '-l',
      join(folder, 'entries.ldif'),
    ]);
    if (code !== 0) throw new Error(`slapadd: ${stderr}`);
    await server.begin();
    return server;
  }

  get url(): string {
    return `ldap://127.0.0.1:${this.port}`;
  }

  get tlsUrl(): string {
    return `ldaps://127.0.0.1:${this.tlsPort}`;
  }

  async begin(): Promise<void> {
    const child = spawn(
      '/usr/sbin/slapd',
      ['-d', '0', '-h', `${this.url} ${this.tlsUrl}`, '-f', join(this.folder, 'slapd.conf')],
      { stdio: 'ignore' },
    );
    this.#process = child;
    await waitFor('slapd answers', async () => {
      if (child.exitCode !== null) throw new Error(`slapd ended with ${child.exitCode}`);
      const { code } = await runProgram('ldapsearch', ['-x', '-H', this.url, '-s', 'base', '-b', '']);
      return code === 0 ? true : undefined;
    });
  }

  /** It takes connections and says nothing. */
  hang(): void {
    if (this.#process?.pid !== undefined) suspend(this.#process.pid, 'process');
  }

  goOn(): void {
    this.#process?.kill('SIGCONT');
  }

  async end(): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const ended = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await ended;
  }

  async stop(): Promise<void> {
    await this.end();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** As an administrator of the directory does it: `ldapmodify` with this LDIF. */
  async change(ldif: string): Promise<void> {
    const login = ['-x', '-H', this.url, '-D', `cn=admin,${BASE_DN}`, '-w', 'admin'];
    const { code, stderr } = await runProgram('ldapmodify', login, { input: ldif });
    if (code !== 0) throw new Error(`ldapmodify: ${stderr}`);
  }
}

/** Somebody of inetOrgPerson, whose password is his name followed by `-secret`. */
export function personEntry(uid: string, more: Entry['values'] = {}): Entry {
  const values = { objectClass: 'inetOrgPerson', cn: uid, sn: uid, mail: `${uid}@example.test` };
  return { name: `uid=${uid}`, values: { ...values, userPassword: `${uid}-secret`, ...more } };
}

export function baseEntries(): readonly Entry[] {
  const reader = { objectClass: ['organizationalRole', 'simpleSecurityObject'], userPassword: READER.password };
  return [
    { name: '', values: { objectClass: ['dcObject', 'organization'], o: 'Example' } },
    { name: 'cn=reader', values: reader },
  ];
}

function configurationIn(folder: string): string {
  return [
    ...SCHEMAS.map((name) => `include /etc/ldap/schema/${name}.schema`),
    // Of Exchange's schema.
    "attributetype ( 1.2.840.113556.1.4.7000.102.73 NAME 'msExchHideFromAddressLists' SYNTAX 1.3.6.1.4.1.1466.115.121.1.7 )",
    `pidfile ${folder}/slapd.pid`,
    'modulepath /usr/lib/ldap',
    'moduleload back_mdb',
    `TLSCACertificateFile ${folder}/ca.pem`,
    `TLSCertificateFile ${folder}/cert.pem`,
    `TLSCertificateKeyFile ${folder}/key.pem`,
    'database mdb',
    `suffix ${BASE_DN}`,
    `rootdn cn=admin,${BASE_DN}`,
    'rootpw admin',
    `directory ${folder}/data`,
    'maxsize 268435456',
    'index objectClass,uid,mail,mailLocalAddress,gidNumber eq',
    'sizelimit size.soft=500 size.hard=500 size.prtotal=unlimited',
    'access to attrs=userPassword by anonymous auth by * none',
    `access to * by dn.exact="${READER.user}" read by anonymous auth by * none`,
    '',
  ].join('\n');
}

function ldifOf({ name, values }: Entry): string {
  const lines = Object.entries(values).flatMap(([attribute, value]) =>
    [value].flat().map((each) => `${attribute}:: ${Buffer.from(each).toString('base64')}`),
  );
  const dn = name === '' ? BASE_DN : `${name},${BASE_DN}`;
  return [`dn:: ${Buffer.from(dn).toString('base64')}`, ...lines, ''].join('\n');
}
