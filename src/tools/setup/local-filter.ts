/** Lets `setup` and `join` use the rspamd of their machine, unless an administrator has already chosen a filter. */
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { pollUntil } from '../../base/async/poll.ts';
import { messageOf } from '../../base/problem.ts';
import { clusterFiles, hostFiles } from '../../platform/config/cluster-files.ts';
import { loadConfig } from '../../platform/config/config.ts';
import { hostEntry } from '../../platform/config/config-lookups.ts';
import { replaceFile } from '../../platform/disk/synced-files.ts';
import { webRequest } from '../../platform/http-client/web-request.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { localSettings, spamPasswordOf } from '../../processes/common/local-settings.ts';
import { defaultTransportSettings, type TransportSettings } from '../../settings/transport-settings.ts';
import { NO_REDIS, RspamdController } from '../../transport/filter/rspamd-controller.ts';
import { type OwnCluster, type Print, repeatDuringOutage } from './own-cluster.ts';
import { isSystemService, systemctl } from './start-service.ts';

/** The ports of rspamd's and Redis's own default configuration. */
const SCANNER = 'http://127.0.0.1:11333';
const CONTROLLER = 'http://127.0.0.1:11334';
const REDIS_PORT = 6379;
/** Not `redis.conf`, which would also turn on greylisting, with a separate state on each hub. */
const BAYES_FILE = '/etc/rspamd/local.d/classifier-bayes.conf';
const PING = { timeoutMs: 10_000, maxResponseBytes: 64 };
const RESTART = { limitMs: 60_000, pauseMs: 250 };

export async function useLocalFilter(cluster: OwnCluster, dataFolder: string, print: Print): Promise<void> {
  const config = loadConfig(dataFolder);
  if (!hostEntry(config, config.host).roles.includes('hub')) return;
  const run = (command: string, parameters = {}) =>
    repeatDuringOutage(machineClock, () => cluster.run(command, parameters), print);
  // A node that has joined without an administrator's certificate only follows the settings that its service has saved.
  const isAdministered = existsSync(clusterFiles.administrator(dataFolder));
  const [shown] = isAdministered ? await run('Get-TransportConfig') : [];
  const saved = localSettings(hostFiles.transport(dataFolder), defaultTransportSettings, machineClock)();
  const isUndecided = shown?.['SpamFilterConfigured'] === false;
  if (!isUndecided && (shown ? shown['SpamFilter'] : saved.spamFilter) !== SCANNER) return;
  if (!(await isRspamdAt(SCANNER))) {
    const state = isUndecided ? 'mail is not filtered for spam' : "it must use another hub's filter";
    return print(`Warning: this machine has no rspamd, so ${state}. See docs/guide/spam-and-viruses.md`);
  }
  const controller = (shown ? shown['SpamFilterController'] : saved.spamController) || (isUndecided && CONTROLLER);
  const fault = controller === CONTROLLER ? await prepareTraining(dataFolder, saved, print) : undefined;
  if (isUndecided) await run('Set-TransportConfig', { SpamFilter: SCANNER, SpamFilterController: controller });
  print("Incoming mail is filtered by this machine's rspamd");
  if (fault !== undefined) print(`Warning: it cannot learn from users yet. ${CONTROLLER}: ${fault}`);
}

/** Returns why rspamd cannot learn. Debian installs it beside Redis, but does not connect the two. */
async function prepareTraining(
  dataFolder: string,
  saved: TransportSettings,
  print: Print,
): Promise<string | undefined> {
  const access = () => ({ url: CONTROLLER, password: spamPasswordOf(dataFolder, saved) });
  const findFault = () =>
    Promise.try(() => new RspamdController(access(), webRequest).check()).then(() => undefined, messageOf);
  const fault = await findFault();
  const isUntouched = isSystemService(dataFolder) && existsSync(dirname(BAYES_FILE)) && !existsSync(BAYES_FILE);
  if (fault !== NO_REDIS || !isUntouched || !(await isRedisRunning())) return fault;
  try {
    replaceFile(BAYES_FILE, 'servers = "127.0.0.1";\n', 0o644);
    print(`rspamd learns in this machine's Redis: see ${BAYES_FILE}`);
    await systemctl('restart', 'rspamd');
  } catch (error) {
    return messageOf(error);
  }
  await pollUntil(machineClock, RESTART, async () => (await isRspamdAt(SCANNER)) && isRspamdAt(CONTROLLER));
  return await findFault();
}

function isRspamdAt(url: string): Promise<boolean> {
  return webRequest({ url: `${url}/ping`, method: 'GET', ...PING }).then(
    ({ text }) => text.trim() === 'pong',
    () => false,
  );
}

/** False also for a Redis that wants a password. */
function isRedisRunning(): Promise<boolean> {
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const socket = connect({ host: '127.0.0.1', port: REDIS_PORT, timeout: PING.timeoutMs });
  socket.once('data', (reply) => resolve(reply.toString().startsWith('+PONG')));
  for (const event of ['error', 'timeout', 'close']) socket.on(event, () => resolve(false));
  socket.write('PING\r\n');
  return promise.finally(() => socket.destroy());
}
