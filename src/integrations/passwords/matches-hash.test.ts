/** The hashes were made by doveadm 2.3.19, passlib 1.7.4 and libxcrypt. */
import assert from 'node:assert/strict';
import { pbkdf2Sync } from 'node:crypto';
import { test } from 'node:test';
import { importedHashLimits } from '../../mail/passwords/imported-hash.ts';
import { columnHolds, readPasswordField } from '../../mail/passwords/password-field.ts';
import { checkInThread } from './check-in-thread.ts';
import { matchesHash } from './matches-hash.ts';

const PASSWORD = 'old sécret';
const HASHES = `
oNLos.NJXXkQ2
{CRYPT}oNLos.NJXXkQ2
$1$vSIWMNTn$1hID7kMEoYXq4aQJC6eOp0
{MD5}$1$M11QIZuo$gCai78psiDoOFpdbM/Gmb0
$apr1$KlESX3Ou$T8CSoyEE2dAJA3M//yyzq.
$5$rounds=1000$CawDK.FNg2gwxcIp$3W5gYZ4aa4dLX5IQP6w/EExMGf7GTcA7LN/1HLhfJS7
{crypt}$6$a+b/c=d$4UO0WwLarywudrBUNXFTcuk6bpNGplSAHihrTauk/qa5uLWdmH.25e9uTCgxPuXUOStZKM05XFeFjbGGwwjN7/
$2a$04$zmh2gV6.OFKHjoORE4JGY./ezHTdvKSzqYB1eVgQ9kEdjNv4c3/iO
$2b$04$nkfk/qis5RfLhPu/mwpIF.pUwksuNavAWSLQiKdMdO40fT2HrJoIO
{BLF-CRYPT}$2y$05$PDaMwjffpp3XN5PeiUVOWOoOx0BQ.qYqy5ed6G52LH6JqIYVsTX/y
bcrypt$$2b$04$8EQmeF073fx8A3wUrkksxO2xHV6LkFmKi6AqYbzcNYJeXoQQ8rwGO
$bcrypt-sha256$v=2,t=2b,r=4$9BHUbPDnh8qR/8f9GXYCP.$/9JJoNGTVfToOKnKd2XnBzuxcXDNLC2
$bcrypt-sha256$2b,4$WEwc72UHBdICH7ChWNiOVu$tT1xR.JBA3EGTNhcS3sYwGxm.P2dVXy
184c212166a1feb79c61f2d01ccafafc
{MD5}GEwhIWah/recYfLQHMr6/A==
{SHA256}774f49d6b529c733dbb7dc7a0b748a4478153b87ec96831b4dfaefa6e93c221d
{SSHA}VdWwpztefvzAiKrZoZCPE2qHoeXP3cBK
VdWwpztefvzAiKrZoZCPE2qHoeXP3cBK
$1$UiDp9un63EXG5xxR$5000$cb19cfec166f4e2535a4cbd2499ca6c54bcecbde
$pbkdf2$1000$UyrlnLM2ZkyJ0dp7r/Ve6w$IaCRA8jWlJMnzRvjQ1843RUnw1o
$pbkdf2-sha256$1000$cI5xrtW6N0YoBaDU.l.rdQ$X1Pe0zxs9MkE5FMQSwp2gLVaVVxm1tCJQ.BfQHyiQr8
{PBKDF2-SHA256}1000$HQMgROjd.38PgfA.JwQgxA$Uu1LjDg/Src5ET.zpJe75W91mdhmZz5ZDT8FYUqED6E
{PBKDF2}1000$Y0yJsVZKyRmjlFJKae3dGw$eFANLTMjD4JIhAglD7KCRgyP0EY
pbkdf2_sha256$1000$105uFYPowpFl$h+saftYDp1xroVERm12H4NjBfs25T6z2SEl8YTt23dw=
{SCRAM-SHA-1}4096,ypG/BEHFWLk/2gvwVBBHlg==,mfbdl3U+qkbiUbDtDxSN9OYoODs=,bzd9VMZIreubxEpwNdgfL0Va9qo=
$argon2i$v=19$m=32768,t=4,p=1$p+wO15MXTcitqeRh1dUxuQ$qj9+emsD1h1IC3019UH0nKjqgebDZlgbJcNXUAWRtkM`
  .trim()
  .split('\n');

test('imported hashes: in a column of passwords: each matches its password, and not another or its own text', () => {
  for (const hash of HASHES) {
    const field = readPasswordField(hash, { holds: columnHolds(HASHES) });
    assert.equal(field.kind, 'hash', hash);
    const results = [PASSWORD, 'Old sécret', hash, `${PASSWORD}\0`, ''].map((each) => matchesHash(each, field.text));
    assert.deepEqual(results, [true, false, false, false, false], hash);
  }
});

test('imported hashes: a stored one over the cost limit: not even its password matches', (t) => {
  const hash = `$1$salt$11$${pbkdf2Sync(PASSWORD, 'salt', 11, 20, 'sha1').toString('hex')}`;
  assert.equal(matchesHash(PASSWORD, hash), true);
  t.mock.property(importedHashLimits, 'pbkdf2Rounds', 10);
  assert.equal(matchesHash(PASSWORD, hash), false);
});

test('imported hashes: a check in a thread: it tells the right password from a wrong one', async () => {
  const hash = '$2b$04$nkfk/qis5RfLhPu/mwpIF.pUwksuNavAWSLQiKdMdO40fT2HrJoIO';
  assert.deepEqual(await Promise.all([PASSWORD, 'wrong'].map((each) => checkInThread(each, hash))), [true, false]);
});
