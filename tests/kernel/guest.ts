/**
 * A virtual machine in qemu that takes the place of a node in the network lab. It is emulated, so it needs no KVM and
 * is slow. The test operates its hypervisor through QMP, and types commands as root through ssh.
 */
import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { MINUTE_MS } from '../../src/base/units.ts';
import { type Machines, NODES } from '../machines/machines.ts';
import { runProgram } from '../support/program.ts';

export const [GUEST, NATIVE] = NODES;
export const DATA_DISK = '/dev/vdb';
/** Of one command or wait. It only ends a test that hangs. */
export const STEP_LIMIT_MS = 10 * MINUTE_MS;

const ADDRESS = '192.0.2.11';
const CARDS = { eth0: 'public', eth1: 'private' };
const HARDWARE =
  '-accel tcg,tb-size=512 -cpu qemu64 -smp 1 -m 1536 -nodefaults -display none -device virtio-rng-pci -qmp stdio';
const KERNEL_OPTIONS =
  'root=/dev/vda ro quiet console=ttyS0 net.ifnames=0 mitigations=off systemd.journald.forward_to_console=1';
const SSH_OPTIONS = [
  'BatchMode=yes',
  'ConnectTimeout=60',
  'ServerAliveInterval=30',
  'StrictHostKeyChecking=no',
  'UserKnownHostsFile=/dev/null',
  'LogLevel=ERROR',
  // The default, sntrup761, takes seconds in emulation.
  'KexAlgorithms=curve25519-sha256',
];

interface Emulator {
  readonly process: ChildProcessWithoutNullStreams;
  readonly lines: AsyncIterator<string, undefined>;
}

export class Guest {
  readonly #machines: Machines;
  readonly #image: string;
  #emulator: Emulator | undefined;

  private constructor(machines: Machines, image: string) {
    this.#machines = machines;
    this.#image = image;
  }

  /** It has no power yet. Its files are in the folder of `machines`, by which it is found and ended with them. */
  static async create(machines: Machines, image: string): Promise<Guest> {
    const disks = [
      ['-F', 'raw', '-b', join(image, 'root.raw'), 'root.qcow2'],
      ['data.qcow2', '8G'],
    ];
    for (const words of disks) {
      const { code, stderr } = await runProgram('qemu-img', ['create', '-f', 'qcow2', ...words], {
        cwd: machines.root,
      });
      assert.equal(code, 0, stderr);
    }
    for (const [card, bridge] of Object.entries(CARDS)) machines.lab.addTap(`tap-${card}`, bridge);
    return new Guest(machines, image);
  }

  /** Its console, which has the journal, continues the node's log. */
  async powerOn(...options: readonly string[]): Promise<void> {
    const { lab, root } = this.#machines;
    const log = this.#machines.logOf(GUEST);
    const words = [
      HARDWARE.split(' '),
      options,
      ['-kernel', join(this.#image, 'vmlinuz'), '-initrd', join(this.#image, 'initrd'), '-append', KERNEL_OPTIONS],
      ['-chardev', `file,id=console,path=${log},append=on`, '-serial', 'chardev:console'],
      ...['root', 'data'].map((disk) => ['-drive', `file=${root}/${disk}.qcow2,if=virtio`]),
      ...Object.keys(CARDS).flatMap((card) => [
        ['-netdev', `tap,id=${card},ifname=tap-${card},script=no,downscript=no`],
        ['-device', `virtio-net-pci,netdev=${card},romfile=,mac=${lab.hardwareAddress(GUEST, card)}`],
      ]),
    ].flat();
    const process = spawn('ip', ['netns', 'exec', lab.space('switch'), 'qemu-system-x86_64', ...words], {
      detached: true,
    });
    process.stderr.on('data', (bytes: Buffer) => appendFileSync(log, bytes));
    this.#emulator = { process, lines: createInterface(process.stdout)[Symbol.asyncIterator]() };
    await this.#request('qmp_capabilities');
  }

  /** The guest's page cache is lost. Writes that have reached qemu may survive without a flush. */
  async cutPower(): Promise<void> {
    const { process } = this.#emulator ?? assert.fail('the guest has no power');
    this.#emulator = undefined;
    assert(process.kill('SIGKILL'), 'qemu has ended by itself');
    await once(process, 'exit');
  }

  /** In a new qemu, because a running one never sets the guest's cycle counter back, and its clocks would go on. */
  async revertTo(snapshot: string): Promise<void> {
    await this.cutPower();
    await this.powerOn('-S');
    await this.monitor(`loadvm ${snapshot}`);
    await this.monitor('cont');
  }

  /** A command of qemu's monitor that prints nothing if it succeeds, such as `stop` or `savevm`. */
  async monitor(line: string): Promise<void> {
    assert.equal(await this.#request('human-monitor-command', { 'command-line': line }), '', line);
  }

  async #request(execute: string, parameters: object = {}): Promise<unknown> {
    const { process, lines } = this.#emulator ?? assert.fail('the guest has no power');
    process.stdin.write(`${JSON.stringify({ execute, arguments: parameters })}\n`);
    for (;;) {
      const { value } = await lines.next();
      const response = JSON.parse(value ?? assert.fail(`qemu has ended during ${execute}`)) as Record<string, unknown>;
      assert.equal(response['error'], undefined);
      // Other lines are the greeting and events.
      if ('return' in response) return response['return'];
    }
  }

  /** What the line prints, which must succeed. `source` is a command on this machine whose output is its input. */
  async type(line: string, source = 'true'): Promise<string> {
    const options = ['-F', 'none', '-i', join(this.#image, 'key'), ...SSH_OPTIONS.flatMap((each) => ['-o', each])];
    const ssh = ['ip', 'netns', 'exec', this.#machines.lab.space('client'), 'ssh', ...options, `root@${ADDRESS}`, line];
    const { code, stdout, stderr } = await runProgram('sh', ['-c', `${source} | "$@"`, 'sh', ...ssh], {
      withinMs: STEP_LIMIT_MS,
    });
    assert.equal(code, 0, `${line}: ${stdout.toString()}${stderr}`);
    return stdout.toString().trim();
  }

  /** By the difference, because the time that ssh takes to log in varies by seconds. */
  async correctClock(): Promise<void> {
    const guestSeconds = Number(await this.type('date +%s'));
    await this.type(`date --set 'now ${Math.round(Date.now() / 1000 - guestSeconds)} seconds'`);
  }

  /** Differs after each boot. It waits until the guest responds. */
  async bootId(): Promise<string> {
    return await this.#machines.waitFor('the guest responds', () => this.type('cat /proc/sys/kernel/random/boot_id'));
  }
}
