/** IMAP4rev2 (RFC 9051) and UTF8=ACCEPT (RFC 9755). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';
import { LastingClient } from '../testing/lasting-client.ts';

const utf8 = (text: string): string => Buffer.from(text).toString('latin1');

test('UTF8=ACCEPT: names: are UTF-8 in every command, also after a takeover, and the same folders as in modified UTF-7', async () => {
  const world = await makeWorld();
  const client = new LastingClient(world);
  assert.match(await client.say('a ENABLE utf8=accept'), /^\* ENABLED UTF8=ACCEPT\n/);
  await client.takeover();
  const name = utf8('"Q&A/Bü\\"cher"');
  await client.say(`a CREATE ${name}`, `b SUBSCRIBE ${name}`, `c SETMETADATA ${name} (/shared/comment "x")`);
  const asked = [
    utf8('LIST "" "Q&A/Bü*"'),
    'LSUB Q&A/ %',
    `STATUS ${name} (SIZE)`,
    `MYRIGHTS ${name}`,
    `GETQUOTAROOT ${name}`,
  ];
  for (const line of [...asked, `GETMETADATA ${name} /shared/comment`])
    assert.ok((await client.say(`a ${line}`)).includes(name), line);
  assert.match(await new Client(world).say('a LIST "" Q&-A/%'), /"Q&-A\/B&APw-\\"cher"\n/);
  assert.match(await client.say('a CREATE "\xff"'), /^a BAD /);
  assert.match(await client.say(utf8('a CREATE "a\u2028b"')), /^a NO \[CANNOT\]/);
});

test('UTF8=ACCEPT: APPEND as RFC 6855 had it: is taken', async () => {
  const client = new Client(await makeWorld());
  const message = utf8('From: jö@example.org\r\n\r\nx\r\n');
  assert.match(
    await client.say('a ENABLE UTF8=ACCEPT', `b APPEND INBOX (\\Seen) UTF8 (~${literal(message)})`),
    /^b OK /m,
  );
  assert.ok((await client.say('c EXAMINE INBOX', 'd FETCH 1 BODY[]')).includes(message.replaceAll('\r', '')));
});

test('IMAP4rev2: a session, with a takeover: LIST and CLOSED at SELECT, ESEARCH, UIDs with changes, and nothing is recent', async () => {
  const world = await makeWorld();
  const [client, other] = [new LastingClient(world), new Client(world)];
  await other.say(`a APPEND Sent ${literal('x')}`);
  assert.match(await client.say('a ENABLE IMAP4rev2', 'b SELECT INBOX'), /^\* ENABLED IMAP4rev2\n/);
  await client.takeover();
  const selected = await client.say('c SELECT Sent');
  assert.match(selected, /^\* OK \[CLOSED\].*\n\* LIST \(\\Sent\) "\/" Sent\n/s);
  await other.say(`a APPEND Sent ${literal('y')}`);
  assert.doesNotMatch(selected + (await client.say('d NOOP', 'e FETCH 1:* FLAGS')), /RECENT|UNSEEN/i);
  assert.match(await client.say('f SEARCH SMALLER 9223372036854775807'), /^\* ESEARCH \(TAG "f"\) ALL 1:2\n/);
  assert.match(await client.say('g UID SEARCH DRAFT'), /^\* ESEARCH \(TAG "g"\) UID\n/);
  assert.match(await client.say('h FETCH 2 BODY[]<0.9223372036854775807>'), /\ny UID 2 FLAGS \(\\Seen\)\)/);
  assert.match(await other.say('b SELECT Sent'), /\* 2 RECENT/);
});

test('IMAP4rev2: a name that is not composed: is created composed, and the client is told', async () => {
  const client = new Client(await makeWorld());
  await client.say('a ENABLE IMAP4rev2');
  const told = (letter: string) =>
    utf8(`* LIST () "/" "${`${letter}\u0308`.normalize()}" ("OLDNAME" ("${letter}\u0308"))\n`);
  assert.ok((await client.say(utf8('b CREATE "u\u0308"'))).startsWith(told('u')));
  assert.ok((await client.say(utf8('c RENAME "ü" "o\u0308"'))).startsWith(told('o')));
  assert.ok((await client.say(utf8('d SELECT "o\u0308"'))).includes(told('o')));
});

test('IMAP4rev2: a message/global: has a message in it, and for IMAP4rev1 none, whoever asks first', async () => {
  const world = await makeWorld();
  const [rev1, rev2] = [new Client(world), new Client(world)];
  const inner = 'Content-Type: message/global\r\n\r\nSubject: in\r\n\r\ntext';
  await rev1.say(
    `a APPEND INBOX ${literal(`Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n${inner}\r\n--b--\r\n`)}`,
  );
  await Promise.all([rev1.say('b EXAMINE INBOX'), rev2.say('a ENABLE IMAP4rev2', 'b EXAMINE INBOX')]);
  for (let round = 0; round < 2; round++) {
    assert.match(await rev1.say('c FETCH 1 BODYSTRUCTURE'), /"GLOBAL" NIL NIL NIL "7BIT" 19 NIL/);
    assert.match(
      await rev2.say('c FETCH 1 BODYSTRUCTURE'),
      /"GLOBAL" NIL NIL NIL "7BIT" 19 \(NIL "in" .*\) \("TEXT" "PLAIN" /,
    );
  }
  assert.match(await rev1.say('d FETCH 1 BODY[1.TEXT]'), /BODY\[1.TEXT\] NIL/);
  assert.match(
    await rev2.say('d FETCH 1 (BODY[1.TEXT] BINARY[1.1])'),
    /BODY\[1.TEXT\] \{4\}\ntext BINARY\[1.1\] \{4\}\ntext/,
  );
});

test('CREATE-SPECIAL-USE: a use that is free is given, and for any other no folder is made', async () => {
  const client = new Client(await makeWorld());
  await client.say('a DELETE Sent', 'b DELETE Junk');
  for (const uses of ['\\Trash', '\\All', '\\Sent \\Junk'])
    assert.match(await client.say(`a CREATE X (USE (${uses}))`), /^a NO \[USEATTR\]/);
  assert.match(await client.say('a CREATE X (USE (Sent))'), /^a BAD /);
  assert.match(await client.say('a CREATE X (USE ())', 'b CREATE Sent/Mine (use (\\sent))'), /^a OK .*\nb OK /);
  assert.match(
    await client.say('a LIST (SPECIAL-USE) "" S*'),
    /^\* LIST \(\\HasNoChildren \\Sent\) "\/" Sent\/Mine\na OK/,
  );
});
