import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Client, literal, makeWorld } from '../testing/imap-world.ts';

async function names(client: Client, command: string): Promise<string[]> {
  const lines = (await client.say(`a ${command}`)).split('\n').filter((line) => line.startsWith('* '));
  return lines.map((line) => line.replace(/^\* \w+ /, '').replace(' "/"', ''));
}

test('folders: LIST: patterns, special use, children, separator', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE "work/a b/c"');
  assert.deepEqual(await names(client, 'LIST "" ""'), ['(\\Noselect) ""']);
  assert.deepEqual(await names(client, 'LIST "" inbox'), ['(\\HasNoChildren) INBOX']);
  assert.deepEqual(await names(client, 'LIST "" work/%'), ['(\\HasChildren) "work/a b"']);
  assert.deepEqual(await names(client, 'LIST work/ *'), [
    '(\\HasChildren) "work/a b"',
    '(\\HasNoChildren) "work/a b/c"',
  ]);
  assert.deepEqual(await names(client, 'LIST "" S%t'), ['(\\HasNoChildren \\Sent) Sent']);
  assert.equal((await names(client, 'LIST "" %')).length, 7);
  assert.equal((await names(client, 'LIST "" *')).length, 9);
});

test('folders: LIST extended: selection, RETURN, STATUS', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE x/y', 'a SUBSCRIBE x/y', 'a CREATE gone', 'a SUBSCRIBE gone', 'a DELETE gone');
  assert.deepEqual(await names(client, 'LIST (SUBSCRIBED) "" (x* gone)'), [
    '(\\NonExistent \\HasNoChildren \\Subscribed) gone',
    '(\\HasNoChildren \\Subscribed) x/y',
  ]);
  assert.deepEqual(await names(client, 'LIST (SUBSCRIBED RECURSIVEMATCH) "" x'), [
    '(\\HasChildren) x ("CHILDINFO" ("SUBSCRIBED"))',
  ]);
  assert.equal((await names(client, 'LIST (SPECIAL-USE) "" *')).length, 5);
  assert.deepEqual(await names(client, 'LIST "" x RETURN (STATUS (MESSAGES UIDNEXT) SUBSCRIBED CHILDREN)'), [
    '(\\HasChildren) x',
    'x (MESSAGES 0 UIDNEXT 1)',
  ]);
  for (const wrong of ['(RECURSIVEMATCH) "" *', '(X) "" *', '"" * RETURN (X)', '"" ()', '"" * RETURN (STATUS (X))']) {
    assert.match(await client.say(`a LIST ${wrong}`), /^a BAD/, wrong);
    await client.say('a NOOP');
  }
});

test('folders: LSUB: subscribed names, and what stands above them', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE x/y/z', 'a SUBSCRIBE x/y/z', 'a UNSUBSCRIBE Sent');
  assert.deepEqual(await names(client, 'LSUB "" x/%'), ['(\\Noselect) x/y']);
  assert.deepEqual(await names(client, 'LSUB "" x*'), ['() x/y/z']);
  assert.deepEqual(await names(client, 'LSUB "" S*'), []);
  assert.match(await client.say('a SUBSCRIBE nowhere'), /^a NO \[NONEXISTENT\]/);
});

test('folders: names in modified UTF-7: strict, and the same folder every time', async () => {
  const client = new Client(await makeWorld());
  assert.match(await client.say('a CREATE "Entw&APw-rfe"'), /^a OK/);
  assert.deepEqual(await names(client, 'LIST "" Ent*'), ['(\\HasNoChildren) Entw&APw-rfe']);
  // u + combining diaeresis is the same name.
  assert.match(await client.say('a CREATE "Entwu&Awg-rfe"'), /^a NO \[ALREADYEXISTS\]/);
  for (const wrong of ['&AGE-', '&', '&AOk', '&2AA-', 'a&b']) {
    assert.match(await client.say(`a CREATE ${wrong}`), /^a NO \[CANNOT\]/, wrong);
  }
});

test('folders: composed and decomposed letters: one folder for every command, listed as it was made', async () => {
  const client = new Client(await makeWorld());
  const [composed, decomposed] = ['Entw&APw-rfe', 'Entwu&Awg-rfe'];
  await client.say(`a CREATE ${decomposed}/alt`, `b SUBSCRIBE ${composed}/alt`);
  const made = [`(\\HasChildren) ${decomposed}`, `(\\HasNoChildren) ${decomposed}/alt`];
  for (const pattern of ['E*', `${composed}*`, `${decomposed}*`, `*&APw-rfe*`])
    assert.deepEqual(await names(client, `LIST "" ${pattern}`), made, pattern);
  for (const pattern of ['*alt', `${composed}/%`, `${decomposed}/alt`])
    assert.deepEqual(await names(client, `LSUB "" ${pattern}`), [`() ${decomposed}/alt`], pattern);
  for (const name of [composed, decomposed]) {
    const commands = [
      `a APPEND ${name} ${literal('x')}`,
      `b SELECT ${name}`,
      `c COPY 1 ${name}/alt`,
      `d STATUS ${name}/alt (MESSAGES)`,
      `e SETMETADATA ${name} (/private/comment "x")`,
      `f UNSUBSCRIBE ${name}/alt`,
      `g SUBSCRIBE ${name}/alt`,
      `h CREATE ${name}/neu`,
      `i DELETE ${name}/neu`,
    ];
    assert.equal((await client.say(...commands)).match(/^[a-i] OK/gm)?.length, commands.length, name);
    assert.match(await client.say(`a CREATE ${name}`), /^a NO \[ALREADYEXISTS\]/);
  }
  await client.say(`a CREATE ${composed}/neu`, `b RENAME ${composed} ${composed}2`);
  assert.deepEqual(await names(client, `LIST "" *`).then((all) => all.filter((name) => name.includes('rfe'))), [
    `(\\HasChildren) ${composed}2`,
    `(\\HasNoChildren) ${composed}2/alt`,
    `(\\HasNoChildren) ${composed}2/neu`,
  ]);
});

test('folders: RENAME to another spelling of the same name: it is listed so from then on', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE Entw&APw-rfe/&AOQ-');
  assert.match(await client.say('a RENAME Entw&APw-rfe Entwu&Awg-rfe'), /^a OK/);
  const renamed = ['(\\HasChildren) Entwu&Awg-rfe', '(\\HasNoChildren) Entwu&Awg-rfe/&AOQ-'];
  assert.deepEqual(await names(client, 'LIST "" E*'), renamed);
  assert.match(await client.say('a RENAME Entw&APw-rfe Entwu&Awg-rfe'), /^a NO \[ALREADYEXISTS\]/);
});

test('folders: DELETE with folders below: only the name stays, until the last of them goes', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE work/x/y', `b APPEND work ${literal('x')}`, 'c DELETE work/x');
  assert.match(await client.say('a DELETE work'), /^a OK/);
  const left = ['(\\Noselect \\HasChildren) work', '(\\Noselect \\HasChildren) work/x', '(\\HasNoChildren) work/x/y'];
  assert.deepEqual(await names(client, 'LIST "" work*'), left);
  assert.deepEqual(await names(client, 'LIST "" work'), left.slice(0, 1));
  for (const command of ['SELECT work', 'DELETE work', 'STATUS work (MESSAGES)', `APPEND work ${literal('x')}`])
    assert.match(await client.say(`a ${command}`), /^a NO /, command);
  await client.say('a CREATE work/z');
  assert.deepEqual(await names(client, 'LIST "" work'), left.slice(0, 1), 'a new one below it does not bring it back');
  assert.match(await client.say('a CREATE work', 'b SELECT work'), /^a OK[\s\S]*\* 0 EXISTS[\s\S]*b OK/);
  await client.say('a DELETE work', 'b DELETE work/z', 'c DELETE work/x/y');
  assert.deepEqual(await names(client, 'LIST "" work*'), []);
});

test('folders: RENAME where a deleted folder was: takes what is below along, and never two under one name', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE old/x', 'b DELETE old', 'c CREATE new/x', 'd CREATE other/y');
  assert.match(await client.say('a RENAME new old'), /^a NO \[ALREADYEXISTS\]/);
  assert.match(await client.say('a RENAME other old'), /^a OK/);
  assert.deepEqual(await names(client, 'LIST "" old/*'), ['(\\HasNoChildren) old/x', '(\\HasNoChildren) old/y']);
  await client.say('a DELETE old');
  assert.match(await client.say('a RENAME old moved'), /^a OK/);
  assert.deepEqual(await names(client, 'LIST "" moved*'), [
    '(\\Noselect \\HasChildren) moved',
    '(\\HasNoChildren) moved/x',
    '(\\HasNoChildren) moved/y',
  ]);
});

test('folders: a Trash that was deleted and is made again: is the Trash', async () => {
  const client = new Client(await makeWorld());
  await client.say('a DELETE Trash', 'b CREATE Trash');
  assert.deepEqual(await names(client, 'LIST "" Trash'), ['(\\HasNoChildren \\Trash) Trash']);
});

test('folders: names that cannot be: NO, and nothing is made', async () => {
  const client = new Client(await makeWorld());
  for (const name of ['/x', 'x//y', '../x', 'x/..', '.', '""', 'x'.repeat(1_001), 'd/'.repeat(40)]) {
    assert.match(await client.say(`a CREATE ${name}`), /^a NO \[CANNOT\]/, name);
  }
  assert.match(await client.say('a CREATE INBOX'), /^a NO \[/);
  assert.match(await client.say('a DELETE INBOX'), /^a NO \[CANNOT\]/);
  assert.match(await client.say('a SELECT nowhere'), /^a NO \[NONEXISTENT\]/);
  assert.equal((await names(client, 'LIST "" *')).length, 6);
});

test('folders: CREATE, RENAME, DELETE: and the response codes of what does not work', async () => {
  const client = new Client(await makeWorld());
  assert.match(await client.say('a CREATE work/'), /^a OK/);
  assert.match(await client.say('a CREATE work'), /^a NO \[ALREADYEXISTS\]/);
  assert.match(await client.say('a CREATE work/x'), /^a OK/);
  assert.match(await client.say('a RENAME work home'), /^a OK/);
  assert.deepEqual(await names(client, 'LIST "" home*'), ['(\\HasChildren) home', '(\\HasNoChildren) home/x']);
  assert.match(await client.say('a RENAME nowhere x'), /^a NO \[NONEXISTENT\]/);
  assert.match(await client.say('a RENAME home Sent'), /^a NO \[ALREADYEXISTS\]/);
  assert.match(await client.say('a DELETE home/x', 'b DELETE home'), /a OK[\s\S]*b OK/);
});

test('folders: RENAME INBOX: its messages move, the inbox stays', async () => {
  const client = new Client(await makeWorld());
  await client.say(`a APPEND INBOX ${literal('Subject: x\r\n\r\n')}`, 'b SELECT INBOX');
  assert.equal(await client.say('c RENAME INBOX old'), '* 1 EXPUNGE\nc OK RENAME completed\n');
  assert.match(await client.say('d STATUS old (MESSAGES)'), /^\* STATUS old \(MESSAGES 1\)\nd OK/);
});

test('folders: DELETE of the folder selected: leaves it', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE x', 'b SELECT x');
  assert.equal(await client.say('c DELETE x', 'd CHECK'), 'c OK DELETE completed\nd BAD Select a folder first\n');
});

test('folders: SELECT: says what there is; a failed one leaves nothing selected', async () => {
  const client = new Client(await makeWorld());
  await client.say(`a APPEND INBOX (\\Seen) ${literal('x')} ${literal('y')}`);
  assert.match(
    await client.say('b SELECT INBOX'),
    /^\* FLAGS \([^)]*\)\n\* 2 EXISTS\n\* 2 RECENT\n\* OK \[PERMANENTFLAGS \([^)]*\\\*\)\] [\s\S]*UIDVALIDITY \d+\][\s\S]*UIDNEXT 3\][\s\S]*UNSEEN 2\][\s\S]*\nb OK \[READ-WRITE\]/,
  );
  assert.match(await client.say('c EXAMINE INBOX'), /PERMANENTFLAGS \(\)\][\s\S]*c OK \[READ-ONLY\]/);
  assert.match(await client.say('d STORE 1 FLAGS ()'), /^d NO /);
  assert.match(await client.say('e SELECT nowhere', 'f CHECK'), /^e NO \[NONEXISTENT\][\s\S]*f BAD/);
});

test('folders: SELECT: tells the keywords in use, however they came there', async () => {
  const client = new Client(await makeWorld());
  await client.say(`a APPEND INBOX (\\Seen Work) ${literal('x')}`);
  const told = async (name: string) =>
    (await client.say(`a SELECT ${name}`)).match(/(?<=\\Draft)[^\\)]*/g)?.map((text) => text.trim());
  assert.deepEqual(await told('INBOX'), ['Work', 'Work']);
  await client.say('b STORE 1 +FLAGS ($Label1 work)', `c APPEND INBOX ($Junk) ${literal('y')}`);
  assert.deepEqual(await told('INBOX'), ['Work $Label1 $Junk', 'Work $Label1 $Junk']);
  assert.deepEqual(await told('Archive'), ['', '']);
  await client.say('a SELECT INBOX', 'b COPY 2 Archive');
  assert.deepEqual(await told('Archive'), ['$Junk', '$Junk']);
});

test('folders: STATUS, NAMESPACE, ID, CAPABILITY: answered', async () => {
  const client = new Client(await makeWorld());
  await client.say(`a APPEND INBOX ${literal('abc')}`);
  assert.match(
    await client.say('a STATUS inbox (MESSAGES RECENT UIDNEXT UIDVALIDITY UNSEEN SIZE APPENDLIMIT)'),
    /^\* STATUS INBOX \(MESSAGES 1 RECENT 1 UIDNEXT 2 UIDVALIDITY \d+ UNSEEN 1 SIZE 3 APPENDLIMIT 52428800\)\na OK/,
  );
  assert.equal(
    await client.say('a NAMESPACE'),
    '* NAMESPACE (("" "/")) (("Other Users/" "/")) NIL\na OK NAMESPACE completed\n',
  );
  assert.match(
    await client.say('a ID NIL', 'b CAPABILITY'),
    /\* ID \("name" "Holdfast"\)\na OK[\s\S]*\* CAPABILITY IMAP4rev1 /,
  );
  assert.match(await client.say('a STATUS INBOX ()'), /^a BAD/);
});

test('folders: LIST with a hostile pattern over many folders: is answered, which no backtracking matcher would live to do', async () => {
  const world = await makeWorld();
  const client = new Client(world);
  for (let index = 0; index < 500; index++)
    await world.store.createFolder(world.mailboxId, `${'a'.repeat(60)}${index}`);
  assert.match(await client.say(`a LIST "" ${'%*'.repeat(1_000)}b`), /^a OK/);
});

test('folders: a name that is not in modified UTF-7: answered like any name without a folder, never by BAD', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE Q&-A', `a APPEND INBOX ${literal('x')}`, 'a SELECT INBOX');
  for (const name of ['"Q&A"', '&AGE-', literal('Entw\xc3\xbcrfe')]) {
    const commands = [
      'STATUS @ (MESSAGES)',
      'DELETE @',
      'RENAME @ b',
      'SUBSCRIBE @',
      'COPY 1 @',
      'MOVE 1 @',
      'GETACL @',
    ];
    for (const command of [...commands, 'GETQUOTAROOT @', 'GETMETADATA @ /private/a', `APPEND @ ${literal('x')}`])
      assert.match(await client.say(`a ${command.replace('@', name)}`), /^a NO \[NONEXISTENT\]/, command);
    assert.match(await client.say(`a RENAME ${name} b`), /modified UTF-7/);
    assert.match(await client.say(`a RENAME Q&-A ${name}`), /^a NO \[CANNOT\] .*modified UTF-7/);
    for (const command of [`LIST "" ${name}`, `LIST ${name} *`, `LSUB "" ${name}`])
      assert.match(await client.say(`a ${command}`), /^a OK/, command);
  }
  assert.match(await client.say('a SELECT "Q&A"', 'b FETCH 1 UID'), /^a NO \[NONEXISTENT\] .*&-\nb BAD Select/);
});

test('list: RECURSIVEMATCH: a name that is not subscribed stands only for those that the answer lacks', async () => {
  const client = new Client(await makeWorld());
  await client.say('a CREATE a/b/c', 'a CREATE a/d', 'a UNSUBSCRIBE a', 'a UNSUBSCRIBE a/b');
  await client.say('a SUBSCRIBE a/b/c', 'a SUBSCRIBE a/d');
  const listed = async (patterns: string) =>
    (await client.say(`a LIST (SUBSCRIBED RECURSIVEMATCH) "" ${patterns}`))
      .match(/(?<="\/" ).*/g)
      ?.map((line) => line.replace(' ("CHILDINFO" ("SUBSCRIBED"))', '+').replaceAll('"', ''))
      .join(' ');
  assert.equal(await listed('a*'), 'a/b/c a/d');
  assert.equal(await listed('a%'), 'a+');
  assert.equal(await listed('(a a/%)'), 'a+ a/b+ a/d');
  assert.equal(await listed('(a a/d a/b/c)'), 'a/b/c a/d');
  await client.say('a SUBSCRIBE a');
  assert.equal(await listed('a*'), 'a+ a/b/c a/d');
});
