/** Time-based one-time passwords (RFC 6238) with the parameters that every app supports: SHA-1, 6 digits, 30 s. */
import type { Random } from '../../base/random.ts';
import type { StepFinder } from '../../store/sign-in/code-check.ts';

const STEP_MS = 30_000;
const SECRET_BYTES = 20;

/** The finder allows one step before and after the current one, for slow typing and inexact clocks. */
export async function loadStepFinder(): Promise<StepFinder> {
  const { TOTP } = await import('otpauth');
  return (secret, token, timestamp) => {
    const delta = new TOTP({ secret }).validate({ token, timestamp, window: 1 });
    return delta === null ? undefined : Math.floor(timestamp / STEP_MS) + delta;
  };
}

export async function newTotpSecret(address: string, random: Random): Promise<{ secret: string; uri: string }> {
  const { Secret, TOTP } = await import('otpauth');
  const secret = Secret.fromHex(random.bytes(SECRET_BYTES).toString('hex'));
  const issuer = address.slice(address.lastIndexOf('@') + 1);
  return { secret: secret.base32, uri: new TOTP({ issuer, label: address, secret }).toString() };
}
