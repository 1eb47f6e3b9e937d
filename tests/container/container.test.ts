/**
 * docs/guide/container.md, with the page's own commands: Buildah builds the image, and Podman runs it on three
 * machines. The base comes from debootstrap, so the test needs a Debian mirror but no image registry.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { projectRoot } from '../../scripts/source-tree.ts';
import { builtPackage } from '../packages/built-package.ts';
import { SystemdMachine, skipWithoutSystemd } from '../packages/systemd-machine.ts';
import { CONTAINER_PAGE, documentedPorts } from '../support/container-page.ts';
import { codeLines } from '../support/documents.ts';
import { NetworkLab, skipWithoutLab } from '../support/network-lab.ts';
import { runProgram } from '../support/program.ts';
import { skipWithout } from '../support/skip-without.ts';
import { waitFor } from '../support/wait.ts';

const BUILD_STEP_MS = 15 * 60_000;
const MAILBOX_PASSWORD = 'a mailbox password';
const FLOATING_ADDRESS = '192.0.2.20';
const ADDRESSES = {
  node1: ['192.0.2.11', '10.10.10.1'],
  node2: ['192.0.2.12', '10.10.10.2'],
  witness1: ['192.0.2.10'],
};
const EXEC = 'podman exec holdfast';
const MOVE_TO_NODE1 = 'Move-ClusteredMailboxServer mbx01 -TargetMachine node1 -MoveComment test';
/**
 * The machines have no D-Bus, and may lack the right to raise limits, which a control group's device filter needs too.
 */
const ENGINE_SETTINGS = `[containers]
cgroups = "disabled"
default_ulimits = ["nofile=16384", "nproc=4096"]
[engine]
cgroup_manager = "cgroupfs"
`;

type Machines = Record<keyof typeof ADDRESSES, SystemdMachine>;

const pageLines = codeLines(CONTAINER_PAGE, readFileSync(join(projectRoot, CONTAINER_PAGE), 'utf8'));

/** The page's commands that follow this prompt. */
function commandsAt(prompt: string): readonly string[] {
  return pageLines.flatMap(({ line }) => (line.startsWith(`${prompt} `) ? line.slice(prompt.length + 1) : []));
}

function command(prompt: string, part: string): string {
  return (
    commandsAt(prompt).find((line) => line.includes(part)) ?? assert.fail(`the page has no "${part}" at ${prompt}`)
  );
}

const skip = skipWithoutSystemd || skipWithoutLab() || skipWithout(['buildah', 'podman', 'debootstrap', 'curl']);

test('container: the page: leads to a cluster that keeps its mail when containers are replaced', {
  skip,
}, async (t) => {
  const shared = mkdtempSync(join(tmpdir(), 'holdfast-container-'));
  const lab = new NetworkLab(['public', 'private']);
  try {
    await buildImage(shared);
    const machines = await startMachines(t, lab, shared);
    try {
      await formCluster(machines);
      await checkPorts(machines.node1);
      await checkProcesses(machines.node1);
      await replaceAndRestart(machines);
    } catch (error) {
      for (const machine of Object.values(machines))
        console.log(await machine.type('hostname; podman ps --all; podman logs --tail 30 holdfast || true'));
      throw error;
    }
  } finally {
    // Hooks run in order, so this one runs after the machines have stopped.
    t.after(() => {
      lab.remove();
      rmSync(shared, { recursive: true });
    });
  }
});

/** Leaves holdfast.tar in `shared`. The computer's own image store is not used. */
async function buildImage(shared: string): Promise<void> {
  const env = { CONTAINERS_STORAGE_CONF: join(shared, 'storage.conf'), BUILDAH_ISOLATION: 'chroot' };
  const store = `[storage]\ndriver = "vfs"\ngraphroot = "${shared}/store"\nrunroot = "${shared}/run"\n`;
  writeFileSync(env.CONTAINERS_STORAGE_CONF, store);
  const run = async (line: string, cwd = shared): Promise<string> => {
    const { code, stdout, stderr } = await runProgram('sh', ['-ec', line], { cwd, env, withinMs: BUILD_STEP_MS });
    assert.equal(code, 0, `${line}: ${stdout.toString()}${stderr}`);
    return stdout.toString();
  };
  const [, suite] =
    /^ARG BASE=.*debian:(\w+)/m.exec(readFileSync(`${projectRoot}/packaging/Containerfile`, 'utf8')) ?? [];
  // Without a Debian mirror in apt's configuration, debootstrap uses its default.
  const mirrors = await run("apt-get indextargets --format '$(REPO_URI)' 'Label: Debian'");
  // In a mount namespace, so that an interrupted debootstrap leaves no /proc mounted in the folder.
  await run(`unshare --mount debootstrap --variant=minbase ${suite} base ${mirrors.split('\n')[0]}`);
  await run('made=$(buildah from scratch); buildah add $made base /; buildah commit --rm $made localhost/base');
  await builtPackage('.deb');
  const build = command('$', 'podman build').replace('podman build', 'buildah build --build-arg BASE=localhost/base');
  await run(build, projectRoot);
  await run(command('$', 'podman save'));
}

async function startMachines(t: TestContext, lab: NetworkLab, shared: string): Promise<Machines> {
  const start = async (name: keyof Machines): Promise<SystemdMachine> => {
    const cables = ADDRESSES[name].map((address, index) => {
      return { card: `eth${index}`, bridge: index === 0 ? 'public' : 'private', addresses: [`${address}/24`] };
    });
    lab.addMachine(name, cables);
    const machine = await SystemdMachine.start(t, name, shared, lab.space(name));
    await machine.type('ip route add default via 192.0.2.1 && touch /etc/resolv.conf');
    await machine.type('cat >/etc/containers/containers.conf', ENGINE_SETTINGS);
    // The machine's root is an overlay in memory, on which Podman cannot mount its own.
    mkdirSync(join(shared, name));
    await machine.type(`mkdir -p /var/lib/containers && mount --bind ${name} /var/lib/containers`);
    await startContainer(machine, name === 'witness1' ? withoutAddedCapabilities : undefined);
    return machine;
  };
  const [node1, node2, witness1] = await Promise.all([start('node1'), start('node2'), start('witness1')]);
  return { node1, node2, witness1 };
}

async function startContainer(machine: SystemdMachine, edit = (line: string) => line): Promise<void> {
  for (const line of commandsAt('each#')) await machine.type(edit(line));
}

function withoutAddedCapabilities(line: string): string {
  return line.replaceAll(/--cap-add \w+/g, '');
}

/** Starts the entry point as Docker does: the user's capabilities are only in the bounding set. */
function withoutAmbientCapabilities(line: string): string {
  const asUser = '--reuid 1000 --regid 1000 --clear-groups --inh-caps -all';
  const start = `--user root --entrypoint setpriv holdfast ${asUser} tini -- holdfast host --data /var/lib/holdfast`;
  return line.startsWith('podman run') ? line.replace(/holdfast$/, start) : line;
}

async function formCluster({ node1, node2, witness1 }: Machines): Promise<void> {
  // Without a terminal, setup reads the passwords from standard input.
  const setup = command('node1#', ' setup ').replace(' -it ', ' -i ');
  const printed = await node1.type(setup, `a console password\n${MAILBOX_PASSWORD}\n`);
  const [ofWitness, ofNode] = printed.match(/(?<=holdfast join )\w+/g) ?? [];
  const joinLine = (prompt: string, token = ''): string => command(prompt, ' join ').replace(/\w+…\w+/, token);
  assert.match(await witness1.type(joinLine('witness1#', ofWitness)), /witness1 is the witness/);
  assert.match(await node2.type(joinLine('node2#', ofNode)), /Test-Failover has passed/);
  await node2.type(`${EXEC} holdfast Set-TransportConfig -SpamFilter none`);
  const check = command('node2#', 'Test-ReplicationHealth -Quiet');
  await waitFor('only the DNS records are missing', async () => {
    // The command exits with 1 once DomainSetup fails.
    const failed = await node2.type(`${check} || true`);
    assert.match(failed, /^$|DomainSetup/);
    return !/^\S+ +(?!DomainSetup)\w+ +\*FAILED/m.test(failed) || assert.fail(failed);
  });
}

async function checkPorts(node: SystemdMachine): Promise<void> {
  await node.type(`${EXEC} holdfast Set-PopSettings -Enabled:true`);
  const sockets = await node.type(`ss --no-header --listening --numeric --tcp --udp src ${ADDRESSES.node1[0]}`);
  const ports = [...sockets.matchAll(/^(tcp|udp) .*?:(\d+) /gm)].map(([, kind, port]) => `${port}/${kind}`);
  assert.deepEqual(new Set(ports), documentedPorts());
}

async function checkProcesses(node: SystemdMachine): Promise<void> {
  await node.type(`${EXEC} sh -c 'sleep 0.1 & test -s /etc/ssl/certs/ca-certificates.crt'`);
  const field = (name: string) => node.type(`${EXEC} sh -c 'grep -hs ^${name}: /proc/[0-9]*/status; true'`);
  await waitFor('the orphan is reaped', async () => !(await field('Name')).includes('sleep') || undefined);
  assert.match(await field('Uid'), /^(Uid:(\t1000){4}\n){5,}$/);
}

async function replaceAndRestart(machines: Machines): Promise<void> {
  const { node1, node2, witness1: client } = machines;
  await deliver(client, 'First');
  await waitFor('node1 has the floating address', () => node1.type(`ip address | grep ${FLOATING_ADDRESS}`));
  await stop(node1);
  await node1.type(command('node1#', 'podman rm'));
  await deliver(client, 'Second');
  await startContainer(node1, withoutAmbientCapabilities);
  await waitFor('node1 is active', () => node2.type(`${EXEC} holdfast ${MOVE_TO_NODE1}`));

  // node2 stays down, so the messages come from the volume of the container that was replaced.
  for (const machine of [node2, node1, client]) await stop(machine);
  for (const machine of [node1, client]) await machine.type('systemctl start podman-restart');
  await read(client, 'First');
  await read(client, 'Second');
}

async function stop(machine: SystemdMachine): Promise<void> {
  await machine.type(command('node1#', 'podman stop'));
  assert.equal(await machine.type("podman inspect --format '{{.State.ExitCode}}' holdfast"), '0\n');
  assert.match(await machine.type('podman logs --tail 5 holdfast'), /the host has stopped/);
}

async function deliver(client: SystemdMachine, subject: 'First' | 'Second'): Promise<void> {
  const envelope = '--mail-from bob@other.test --mail-rcpt anna@example.org';
  const send = `curl -sS --connect-timeout 2 ${envelope} --upload-file - smtp://${FLOATING_ADDRESS}`;
  await waitFor('the message is accepted', () => client.type(send, `Subject: ${subject}\r\n\r\nhello\r\n`));
  await read(client, subject);
}

/** The mailbox is the postmaster's, and may have alerts too. */
async function read(client: SystemdMachine, subject: string): Promise<void> {
  const login = `--insecure --user 'anna@example.org:${MAILBOX_PASSWORD}'`;
  const curl = (rest: string) =>
    client.type(`curl -sS --connect-timeout 2 ${login} 'imaps://${FLOATING_ADDRESS}/INBOX${rest}'`);
  const fetch = async () =>
    curl(`;MAILINDEX=${/\d+/.exec(await curl(`?NOT%20FROM%20Holdfast%20SUBJECT%20${subject}`))?.[0]}`);
  assert.match(await waitFor('the message is readable', fetch), new RegExp(`Subject: ${subject}`));
}
