/** Keys in the browser (WebAuthn). Its own words for one that was not used are for developers. */
import { browserSupportsWebAuthn, startAuthentication, startRegistration } from '@simplewebauthn/browser';
import { Refusal } from './server.ts';

type Options<Start extends (given: { optionsJSON: never }) => unknown> = Parameters<Start>[0]['optionsJSON'];

/** What the key says to the options of a login. */
export function askKey(options: object): Promise<object> {
  return orRefused(() => startAuthentication({ optionsJSON: options as Options<typeof startAuthentication> }));
}

export function makeKey(options: object): Promise<object> {
  return orRefused(() => startRegistration({ optionsJSON: options as Options<typeof startRegistration> }));
}

async function orRefused(use: () => Promise<object>): Promise<object> {
  if (!browserSupportsWebAuthn())
    throw new Refusal(0, 'The browser offers no keys here. Open this page by https, and by the name of a host.');
  try {
    return await use();
  } catch {
    throw new Refusal(
      0,
      'No key was used: it did not answer in time, is not the right one, or you said no. Try again.',
    );
  }
}
