/**
 * Implements the port through which commands reach the cluster (admin/context.ts): reads and changes of the register,
 * reports of all hosts, and requests to a host or to the active copy of a storage group.
 */
import { gatherFacts } from '../../admin/cluster-facts.ts';
import type { AdminContext } from '../../admin/context.ts';
import { LONG_CALL_MS } from '../../admin/host-methods.ts';
import { adminLimits } from '../../admin/limits.ts';
import { present } from '../../base/assert.ts';
import { pollUntil } from '../../base/async/poll.ts';
import { withTimeout } from '../../base/async/timeout.ts';
import { Problem, temporaryProblem } from '../../base/problem.ts';
import { call, type Method } from '../../base/wire/method.ts';
import type { Network } from '../../base/wire/network.ts';
import { Rpc } from '../../base/wire/rpc.ts';
import { hostOf } from '../../cluster/copy-name.ts';
import { askRegister, changeRegister } from '../../cluster/register/change-register.ts';
import { member, type RegisterDocument } from '../../cluster/register/register-document.ts';
import { howToRegainQuorum } from '../../cluster/votes/acceptor-places.ts';
import { copyEndpoint, encodeHello, MAIL_SERVICE } from '../../copy-api/copy-protocol.ts';
import { loginCredential } from '../../directory/login/login-credential.ts';
import { hashPassword } from '../../directory/login/password-hash.ts';
import { networkHosts, networksOf } from '../../platform/config/config.ts';
import { sealSetting } from '../../platform/config/sealed-setting.ts';
import { machineRandom } from '../../platform/process/machine.ts';
import type { LocalSettingsWriter } from '../../processes/common/local-settings.ts';
import { machineProbes } from '../internet/machine-probes.ts';
import { clusterAuthority } from '../join/cluster-authority.ts';
import type { HostRegister } from '../register/host-register.ts';
import { reportVotes } from '../register/vote-reports.ts';
import type { HostConditions } from '../supervision/host-conditions.ts';
import type { OnProgress, RequestHandler } from './admin-service.ts';
import { ClusterReports, type ClusterReportsOptions, REPORT_TIMEOUT_MS } from './cluster-reports.ts';
import { PasswordVerifier } from './password-verifier.ts';

const SETTINGS_WRITE_MS = 3_000;
/** A command waits at least this long for a copy, even if the method has a shorter timeout. */
const COPY_TIMEOUT_MS = 10_000;
const HOST_START_LIMIT_MS = 30_000;
const REGISTER_WAIT = { limitMs: 90_000, pauseMs: 200 };
const FACTS_WAIT = { limitMs: adminLimits.obeyedWithinMs, pauseMs: 100 };

export interface CommandContextOptions extends ClusterReportsOptions, Pick<HostRegister, 'register'> {
  readonly dataFolder: string;
  readonly network: Network;
  readonly conditions: HostConditions;
  readonly settings: LocalSettingsWriter;
  /** This host's handlers. A request to this host calls them directly. */
  readonly handlers: () => readonly RequestHandler[];
  /** Gets the register after a command has changed it, so that this host need not wait for its next poll. */
  readonly onChanged: (document: RegisterDocument) => void;
}

export class CommandContexts {
  readonly reports: ClusterReports;
  readonly #options: CommandContextOptions;
  readonly #probes: AdminContext['internet'];
  readonly #passwords: PasswordVerifier;
  readonly #storageTrials: AdminContext['storageTrials'] = new Map();

  constructor(options: CommandContextOptions) {
    this.#options = options;
    this.reports = new ClusterReports(options);
    this.#passwords = new PasswordVerifier({ clock: options.clock, random: machineRandom });
    this.#probes = machineProbes(options.config, options.logger);
  }

  readonly forCommand = (reportProgress: OnProgress = () => undefined): AdminContext => {
    const { config, dataFolder, register, conditions, links, clock } = this.#options;
    const { hosts, clusteredMailboxServer, witness } = config;
    return {
      caller: { name: null },
      hostName: config.host,
      acceptedDomains: config.acceptedDomains,
      networks: { networks: networksOf(config), hosts: networkHosts(config) },
      configuration: { hosts, storageGroups: clusteredMailboxServer.storageGroups, witness },
      register: this.readRegister,
      untilRegister: (isSo) => this.#untilRegister(isSo),
      untilFacts: (isSo) => pollUntil(clock, FACTS_WAIT, async () => isSo(await gatherFacts(this.forBackground()))),
      copyReports: async () => this.reports.ofCopies(await this.readRegister()),
      hostReports: () => this.reports.ofHosts(),
      probe: (probed, storageGroups) => this.reports.probe(probed, storageGroups),
      hostConditions: () => conditions.all(),
      changeRegister: this.changeRegister,
      acceptorReports: () => reportVotes(register, clock),
      admitAcceptor: (name) => register.admit(name),
      changeAcceptors: (places) => register.changePlaces(places),
      restoreEtcd: (kept) => register.restoreEtcd(kept),
      askActiveCopy: async (storageGroup, method, request) =>
        this.askActiveCopy(await this.readRegister(), storageGroup, method, request, COPY_TIMEOUT_MS),
      askHost: (host, method, body, onProgress) => this.#askHost(host, method, body, onProgress ?? (() => undefined)),
      untilHostAnswers: async (host) => host === config.host || (await links.untilAnswers(host, HOST_START_LIMIT_MS)),
      keyShownBy: (host) => links.untilShowsKey(host, HOST_START_LIMIT_MS),
      authority: () => clusterAuthority(dataFolder),
      storageTrials: this.#storageTrials,
      reportProgress,
      internet: this.#probes,
      loginCredential: async (password) =>
        loginCredential(password, (await this.peekRegister()).imap?.offersScram === true, machineRandom),
      sealSetting: (text) => sealSetting(dataFolder, text),
      hashPassword: (password) => hashPassword(password, machineRandom),
      isPassword: (password, of) => this.#passwords.isRight(password, of),
    };
  };

  /** For monitoring and background tasks. It only peeks, because a ballot would compete with lease renewals. */
  readonly forBackground = (reportProgress?: OnProgress): AdminContext => ({
    ...this.forCommand(reportProgress),
    register: this.peekRegister,
    copyReports: async () => this.reports.ofCopies(await this.peekRegister()),
  });

  /** Reads the decided register, with a ballot. Problem('NoQuorum' | 'HostEvicted') */
  readonly readRegister = async (): Promise<RegisterDocument> => {
    const { register, cluster, config } = this.#options;
    const outcome = await askRegister(register, () => undefined);
    if (outcome.kind === 'unchanged' && outcome.document !== undefined) return outcome.document;
    if (cluster.status().isEvicted)
      throw new Problem(
        'HostEvicted',
        `Cannot read the cluster register from ${config.host}: it was evicted from the cluster. Ask another host; Add-ClusterNode adds it again.`,
      );
    const reason = 'reason' in outcome && outcome.reason !== '' ? ` (${outcome.reason})` : '';
    throw temporaryProblem(
      'NoQuorum',
      `Cannot read the cluster register: no majority of its acceptors answers. ${howToRegainQuorum(register.places)}.${reason}`,
    );
  };

  /** Reads the register without a ballot, and falls back to `readRegister`. */
  readonly peekRegister = async (): Promise<RegisterDocument> =>
    (await this.#options.register.peek({ timeoutMs: REPORT_TIMEOUT_MS }))?.document ?? this.readRegister();

  /** Also waits until this host has written the changed settings to its files, unless its disk hangs. */
  readonly changeRegister: AdminContext['changeRegister'] = async (change) => {
    const { register, onChanged, settings, clock } = this.#options;
    const isChanged = await changeRegister(register, change, onChanged);
    await withTimeout(clock, SETTINGS_WRITE_MS, settings.written);
    return isChanged;
  };

  /** Uses a connection of its own. Problem('NotActive' | 'Unreachable' | 'TimedOut'), and those of the copy. */
  async askActiveCopy<Q, A>(
    document: RegisterDocument,
    storageGroup: string,
    method: Method<Q, A>,
    request: Q,
    minTimeoutMs = 0,
  ): Promise<A> {
    const { network, clock } = this.#options;
    const { active = null, mounted = true } = member(document.storageGroups, storageGroup) ?? {};
    const cannot = `Cannot ask ${storageGroup}`;
    if (!mounted) throw new Problem('NotActive', `${cannot}: it is dismounted. See Mount-Database.`);
    if (active === null)
      throw temporaryProblem('NotActive', `${cannot}: no copy of it is active. Try again in a moment.`);
    const channel = await network.connect(copyEndpoint(active, storageGroup), REPORT_TIMEOUT_MS);
    const rpc = new Rpc(channel, { clock, peer: `the copy of ${storageGroup} on ${active}` });
    channel.send(encodeHello({ service: MAIL_SERVICE }));
    try {
      return await call(rpc, method, request, Math.max(method.timeoutMs, minTimeoutMs));
    } finally {
      channel.close('done');
    }
  }

  #untilRegister(isSo: (document: RegisterDocument) => boolean): Promise<boolean> {
    const { register, clock } = this.#options;
    return pollUntil(clock, REGISTER_WAIT, async () => {
      const peeked = await register.peek({ timeoutMs: REPORT_TIMEOUT_MS });
      return peeked !== undefined && isSo(peeked.document);
    });
  }

  /** `copy` names the host, or an additional copy on that host (cluster/copy-name.ts) which the request concerns. */
  async #askHost<Q, A>(copy: string, method: Method<Q, A>, body: Q, onProgress: OnProgress): Promise<A> {
    const { config, links, handlers } = this.#options;
    const host = hostOf(copy);
    const request = copy === host ? body : { ...body, copy };
    if (host === config.host) {
      const own = handlers().find((each) => each.method === method);
      return (await present(own, 'A host answers all of its methods').carryOut(request, {
        caller: host,
        onProgress,
      })) as A;
    }
    if (method.timeoutMs === LONG_CALL_MS) return await links.askLong(host, method, request, onProgress);
    return await links.ask(host, method, request);
  }
}
