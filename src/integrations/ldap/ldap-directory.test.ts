/** Malicious directory servers. tests/peers covers a well-behaved one, with OpenLDAP. */
import assert from 'node:assert/strict';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { BerWriter, MessageParser } from 'ldapts';
import { HANG_LIMIT_MS } from '../../base/testing/hang-limit.ts';
import { machineClock } from '../../platform/process/machine.ts';
import { LdapDirectory } from './ldap-directory.ts';
import { ldapLimits } from './limits.ts';

const LIMITS = { ...ldapLimits, connectTimeoutMs: HANG_LIMIT_MS, maxResponseBytes: 1024 * 1024 };
const BIND_RESPONSE = 0x61;
const SEARCH_ENTRY = 0x64;
const SEARCH_DONE = 0x65;

interface Request {
  readonly id: number;
  readonly isBind: boolean;
}

/** Requests are short, and never cut. */
function requestsIn(bytes: Buffer): readonly Request[] {
  const all: Request[] = [];
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at + 1] ?? 0;
    const lengthBytes = first & 0x80 ? first & 0x7f : 0;
    const start = at + 2 + lengthBytes;
    const idBytes = bytes[start + 1] ?? 0;
    all.push({ id: bytes.readUIntBE(start + 2, idBytes), isBind: bytes[start + 2 + idBytes] === 0x60 });
    at = start + (lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes));
  }
  return all;
}

function result(id: number, operation: number, code = 0): Buffer {
  const writer = new BerWriter();
  writer.startSequence();
  writer.writeInt(id);
  writer.startSequence(operation);
  writer.writeEnumeration(code);
  writer.writeString('');
  writer.writeString('');
  writer.endSequence();
  writer.endSequence();
  return writer.buffer;
}

function entry(id: number, dn: string, attributes: Readonly<Record<string, readonly string[]>>): Buffer {
  const writer = new BerWriter();
  writer.startSequence();
  writer.writeInt(id);
  writer.startSequence(SEARCH_ENTRY);
  writer.writeString(dn);
  writer.startSequence();
  for (const [name, values] of Object.entries(attributes)) {
    writer.startSequence();
    writer.writeString(name);
    writer.startSequence(0x31);
    for (const value of values) writer.writeString(value);
    writer.endSequence();
    writer.endSequence();
  }
  writer.endSequence();
  writer.endSequence();
  writer.endSequence();
  return writer.buffer;
}

/** A server on loopback that answers every request with what `answer` writes. */
async function peopleAt(
  t: TestContext,
  answer: (socket: Socket, request: Request) => void,
  responseTimeoutMs = HANG_LIMIT_MS,
) {
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('data', (bytes: Buffer) => {
      for (const request of requestsIn(bytes)) answer(socket, request);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const settings = { baseDn: 'dc=test', user: 'reader', password: 'secret', filter: null, authority: null };
  const servers = [`ldap://127.0.0.1:${port}`];
  const people = new LdapDirectory({ ...settings, servers, requiresTls: false }, machineClock, {
    ...LIMITS,
    responseTimeoutMs,
  });
  t.after(() => {
    people.close();
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return people;
}

const answers: Readonly<Record<string, (socket: Socket, request: Request) => void>> = {
  'says nothing': () => undefined,
  'ends the connection': (socket) => socket.destroy(),
  'speaks another protocol': (socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n'),
  'says nonsense for ever': (socket) => {
    const more = () => socket.write(Buffer.alloc(64 * 1024, 0x30), (error) => error ?? setImmediate(more));
    more();
  },
  'announces a message of two gigabytes': (socket) => {
    const more = () => socket.write(Buffer.alloc(64 * 1024), (error) => error ?? setImmediate(more));
    socket.write(Buffer.from([0x30, 0x84, 0x7f, 0xff, 0xff, 0xff]));
    more();
  },
  'sends a hundred thousand tiny messages at once': (socket) =>
    socket.write(Buffer.concat(Array.from({ length: 100_000 }, () => Buffer.from([0x30, 0x05, 2, 1, 99, 0x78, 0])))),
  'sends a byte now and then': (socket) => {
    const timer = setInterval(() => socket.write(Buffer.from([0x30])), 50);
    socket.once('close', () => clearInterval(timer));
  },
  'refuses everything': (socket, { id, isBind }) => socket.write(result(id, isBind ? BIND_RESPONSE : SEARCH_DONE, 51)),
};

for (const [what, response] of Object.entries(answers)) {
  test(`directory: a server that ${what}: an error, and then nobody waits for it`, async (t) => {
    const people = await peopleAt(t, response, 300);
    await assert.rejects(people.resolve('anna@example.com'), { code: 'DirectoryAway' });
    const again = Promise.race([people.resolve('anna@example.com'), nextTurn()]);
    await assert.rejects(again, { code: 'DirectoryAway' }, 'it is left alone for a while');
  });
}

// Whether the tiny messages above overflow the stack depends on how far V8 has compiled the library.
test('directory: the library throws while it reads an answer: the question fails, and the process lives', async (t) => {
  t.mock.method(MessageParser.prototype, 'read', () => {
    throw new RangeError('Maximum call stack size exceeded');
  });
  const people = await peopleAt(t, (socket, { id }) => socket.write(result(id, BIND_RESPONSE)));
  await assert.rejects(people.resolve('anna@example.com'), { code: 'DirectoryAway', message: /cannot be read/ });
});

test('directory: a server that answers with somebody else: nobody was found, and nobody gets in', async (t) => {
  const people = await peopleAt(t, (socket, { id, isBind }) => {
    if (isBind) return void socket.write(result(id, BIND_RESPONSE));
    const bo = { objectClass: ['person'], mail: ['bo@example.com'], uid: ['bo'] };
    socket.write(Buffer.concat([entry(id, 'cn=bo', bo), result(id, SEARCH_DONE)]));
  });
  assert.equal(await people.resolve('anna@example.com'), undefined);
  assert.equal(await people.verify({ user: 'anna', address: 'anna@example.com' }, 'x'), undefined);
  assert.equal((await people.resolve('bo@example.com'))?.kind, 'person');
});

test('directory: Active Directory: addresses with their kind, and members in pieces of a range', async (t) => {
  const names = Array.from({ length: 7 }, (_, index) => `cn=${index}`);
  let step = 0;
  const people = await peopleAt(t, (socket, { id, isBind }) => {
    if (isBind) return void socket.write(result(id, BIND_RESPONSE));
    const group = { objectClass: ['top', 'group'], proxyAddresses: ['smtp:all@example.com'], member: [] };
    const person = {
      mail: ['old@example.com'],
      proxyAddresses: ['X500:/o=x', 'smtp:b@example.com', 'SMTP:a@example.com'],
    };
    const found = [
      group,
      { ...group, 'member;range=0-2': names.slice(0, 3) },
      { 'member;range=3-5': names.slice(3, 6) },
      { 'member;range=6-*': names.slice(6) },
    ][step];
    const dn = step < 4 ? 'cn=all' : `cn=${step}`;
    step += 1;
    socket.write(Buffer.concat([entry(id, dn, found ?? person), result(id, SEARCH_DONE)]));
  });
  const all = await people.resolve('all@example.com');
  assert.ok(all?.kind === 'group');
  assert.equal(all.members.length, 7);
  assert.deepEqual(all.members[0]?.addresses, ['a@example.com', 'old@example.com', 'b@example.com']);
});
